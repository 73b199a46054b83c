// SPDX-License-Identifier: ISC
// calls.js COUNT NAME PORT: prints the answer to each of so many requests, or its error.
const http = require('node:http');

function call(left) {
  if (left === 0) return;
  const next = (line) => {
    console.log(line);
    call(left - 1);
  };
  http.get(`http://${process.argv[3]}:${process.argv[4]}`, async (response) => {
    next((await response.toArray()).join(''));
  }).on('error', (error) => next(error.code));
}

call(Number(process.argv[2]));
