// SPDX-License-Identifier: ISC
// read.js URL: prints the data of each event, and an empty line for each connection.
const source = new EventSource(process.argv[2]);
source.onopen = () => console.log();
source.onmessage = (event) => console.log(event.data);
source.onerror = () => source.readyState === EventSource.CLOSED && process.exit(1);
setInterval(() => {}, 60000); // Node does not wait for the next attempt
