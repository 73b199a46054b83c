(* SPDX-License-Identifier: ISC *)
include(common.m4)
(* The cluster key is public here, so an INTRO is a certificate and a record in clear.
   The two halves of the pair's hash are written as one hash ordered by direction.
   A node takes any record that its peer ever signed. The replay window is an assumption. *)
const Lrecord, Lpair, Lsid, Lsiv, Lenvelope: bitstring.
fun envelope(pkey, pkey, bitstring, bitstring): bitstring [data].
event Leaked(pkey, point). (* a session secret *)
event Sent(pkey, pkey, point, point, bitstring). event Got(pkey, pkey, point, point, bitstring).
event Window(point, bitstring, bitstring, bitstring).
event Asked(pkey, pkey, bitstring). event Ran(pkey, pkey, bitstring).
ifdef(`QUERIES', `
(* Q no honest query runs; expected false *)
query a: pkey, b: pkey, m: bitstring; event(Ran(a, b, m)) ==> event(Stolen(a)).
(* Q a query is genuine, whatever session keys are stolen *)
query a: pkey, b: pkey, m: bitstring; event(Ran(a, b, m)) ==> event(Asked(a, b, m)) || event(Stolen(a)).
(* Q a query is secret from third members *)
query a: pkey, b: pkey, s: point, m: bitstring;
  event(Asked(a, b, m)) && attacker(m) ==> event(Stolen(a)) || event(Stolen(b)) || event(Leaked(a, s)) || event(Leaked(b, s)).
', `
ifdef(`MUTANT_NO_WINDOW', `', `
restriction s: point, p: bitstring, c: bitstring, x: bitstring, y: bitstring;
  event(Window(s, p, c, x)) && event(Window(s, p, c, y)) ==> x = y.')
(* Q no honest run completes; expected false *)
query a: pkey, b: pkey, s: point, r: point, m: bitstring;
  event(Got(a, b, s, r, m)) ==> event(Stolen(a)) || event(Leaked(a, s)) || event(Leaked(b, r)).
(* Q secrecy, also after a later theft of both identities and of all other sessions *)
query a: pkey, b: pkey, s: point, r: point, m: bitstring, t: time, u: time;
  event(Sent(a, b, s, r, m))@t && attacker(m) ==> (event(Stolen(b))@u && u < t) || event(Leaked(a, s)) || event(Leaked(b, r)).
(* Q agreement on both members, both sessions and the text, even if the identity of the receiver is stolen *)
query a: pkey, b: pkey, s: point, r: point, m: bitstring;
  event(Got(a, b, s, r, m)) ==> event(Sent(a, b, s, r, m)) || event(Stolen(a)) || event(Leaked(a, s)) || event(Leaked(b, r)).
(* Q no replay, also across sessions and receivers *)
query a: pkey, b: pkey, s: point, r: point, m: bitstring;
  inj-event(Got(a, b, s, r, m)) ==> inj-event(Sent(a, b, s, r, m)) || event(Stolen(a)) || event(Leaked(a, s)) || event(Leaked(b, r)).
(* Q no impersonation with the session key of the receiver; expected false *)
query a: pkey, b: pkey, s: point, r: point, m: bitstring;
  event(Got(a, b, s, r, m)) ==> event(Sent(a, b, s, r, m)) || event(Stolen(a)) || event(Leaked(a, s)).
(* Q forward secrecy within a session; expected unproved *)
query a: pkey, b: pkey, s: point, r: point, m: bitstring, t: time, u: time;
  event(Sent(a, b, s, r, m))@t && attacker(m) ==> event(Stolen(b)) || event(Leaked(a, s)) || (event(Leaked(b, r))@u && u < t).
')
letfun key(dh: point, a: pkey, b: pkey, s: point, r: point) =
  kdf(Lpair, dh, (cid, ifdef(`MUTANT_NO_IDS', `', `mid(a), mid(b),') s, r)).
letfun session(p: pkey, s: point) = H(Lsid, (cid, mid(p), s)).
(* rtag has only three bytes, so the model gives it no weight. *)
letfun datagram(a: pkey, x: scalar, siv: bitstring, b: pkey, r: point, ctr: bitstring, m: bitstring) =
  let head = (session(a, mul(base, x)), ctr, H(Lsiv, (siv, ctr, m))) in
  (head, seal(key(mul(r, x), a, b, mul(base, x), r), head, m)).

(* A relayed query. The relay may be the attacker, so the envelope is public here. *)
const Lrelaysiv, Lrelaykey: bitstring.
letfun sealed(k: bitstring, seq: bitstring, m: bitstring) =
  let v = H(Lrelaysiv, (k, seq, m)) in
  (seq, v, seal(H(Lrelaykey, (ifdef(`MUTANT_NO_SEAL', `cid', `k'), v)), cid, m)).
let relay(sk: skey, x: scalar, p: pkey, P: point) =
  (new seq: bitstring; new m: bitstring; event Asked(pk(sk), p, m);
    let q = sealed(key(mul(P, x), pk(sk), p, mul(base, x), P), seq, m) in
    out(net, envelope(pk(sk), p, q, sign(sk, (Lenvelope, cid, H(Lenvelope, (pk(sk), p, q)))))))
  | (in(net, envelope(=p, =pk(sk), q, s));
    if verify(p, (Lenvelope, cid, H(Lenvelope, (p, pk(sk), q))), s) then
    let k = key(mul(P, x), p, pk(sk), P, mul(base, x)) in
    let (seq: bitstring, v: bitstring, text: bitstring) = q in
    let m = open(H(Lrelaykey, (k, v)), cid, text) in
    if v = H(Lrelaysiv, (k, seq, m)) then event Ran(p, pk(sk), m)).

let talk(sk: skey, x: scalar, siv: bitstring) =
  in(net, (c: bitstring, P: point, sig: bitstring));
  let p = holder(c) in let S = mul(base, x) in
  if p <> pk(sk) then
  if ifdef(`MUTANT_UNSIGNED_S', `true', `verify(p, (Lrecord, cid, mid(p), P), sig)') then
ifdef(`RELAYED', `relay(sk, x, p, P).', `
  ((new ctr: bitstring; new m: bitstring;
ifdef(`QUERIES', `
    let target = p in
    event Asked(pk(sk), target, m);
    out(net, datagram(pk(sk), x, siv, p, P, ctr,
      envelope(pk(sk), target, m, sign(sk, (Lenvelope, cid, H(Lenvelope, (pk(sk), target, m)))))))
', `
    event Sent(pk(sk), p, S, P, m); out(net, datagram(pk(sk), x, siv, p, P, ctr, m))
'))
  | (in(net, (head: bitstring, body: bitstring));
    let (=session(p, P), ctr: bitstring, v: bitstring) = head in
    let m = open(key(mul(P, x), p, pk(sk), P, S), head, body) in
ifdef(`QUERIES', `
    let envelope(o, =pk(sk), q, s) = m in
    in(net, co: bitstring); if holder(co) = o then
    if verify(o, (Lenvelope, cid, H(Lenvelope, (o, pk(sk), q))), s) then event Ran(o, pk(sk), q)
', `
    new stamp[]: bitstring; event Window(S, session(p, P), ctr, stamp);
    event Got(p, pk(sk), P, S, m)
'))).')

process
  out(net, (pk(authority), G));
  ! new sk: skey; out(net, certificate(pk(sk)));
  ((event Stolen(pk(sk)); out(net, sk))
  | ! new x: scalar; new siv: bitstring;
    out(net, (mul(base, x), sign(sk, (Lrecord, cid, mid(pk(sk)), mul(base, x)))));
    ((! talk(sk, x, siv)) | (event Leaked(pk(sk), mul(base, x)); out(net, (x, siv)))))
