(* SPDX-License-Identifier: ISC *)
include(common.m4)
const Lh1, Lh2, Lh3, Lk2, Lk3, Lir, Lri, Lresp, Linit, Lhdr: bitstring.
event M1Sent(bitstring). event M1Taken(bitstring).
event RSigned(pkey, bitstring). event IProved(pkey, bitstring).
event ISigned(pkey, pkey, bitstring). event RProved(pkey, pkey, bitstring).
event ISent(pkey, pkey, bitstring). event RGot(pkey, pkey, bitstring).
event RSent(pkey, pkey, bitstring). event IGot(pkey, pkey, bitstring).
ifdef(`OUTSIDER', `
(* Q an outsider cannot make an m1 *)
query m: bitstring; event(M1Taken(m)) ==> event(M1Sent(m)).
(* Q an m1 is answered only once in the cluster; expected false *)
query m: bitstring; inj-event(M1Taken(m)) ==> inj-event(M1Sent(m)).
', `ifdef(`ROTATION', `
(* The thief has the former key G, and a certified identity that the authority has revoked.
   Any member may hold the new key together with that revocation. The last property shows that
   each receiver is such a holder again; a model of the whole chain does not terminate. *)
const Lannounce, Lkey, none: bitstring.
free thief: skey [private].
free K: bitstring [private].
event Took(bitstring, bitstring).
fun revocation(pkey): bitstring [private].
letfun announced() = sign(authority, (Lannounce, cid, H(Lkey, K))).
ifdef(`THEFTS', `
(* Q a member takes only the announced key, whatever identities are stolen *)
query k: bitstring, r: bitstring; event(Took(k, r)) ==> k = K.
', `
(* Q the new key stays secret while no unrevoked identity is stolen *)
(* Q the key then arrives only with the revocation *)
query k: bitstring, r: bitstring; attacker(K); event(Took(k, r)) ==> r = revocation(pk(thief)).
')
', `
(* Q no honest run completes; expected false *)
query i: pkey, r: pkey, m: bitstring; event(IGot(i, r, m)) ==> event(Stolen(r)) || event(Stolen(i)).
(* Q secrecy and forward secrecy from I to R *)
query i: pkey, r: pkey, m: bitstring, t: time, u: time;
  event(ISent(i, r, m))@t && attacker(m) ==> event(Stolen(r))@u && u < t.
(* Q secrecy and forward secrecy from R to I *)
query i: pkey, r: pkey, m: bitstring, t: time, u: time;
  event(RSent(i, r, m))@t && attacker(m) ==> event(Stolen(i))@u && u < t.
(* Q a TCP probe proves that R runs now, even if I is stolen *)
query r: pkey, h: bitstring; inj-event(IProved(r, h)) ==> inj-event(RSigned(r, h)) || event(Stolen(r)).
(* Q R agrees with I on both identities and the key, once, even if R is stolen *)
query i: pkey, r: pkey, k: bitstring; inj-event(RProved(i, r, k)) ==> inj-event(ISigned(i, r, k)) || event(Stolen(i)).
(* Q a frame to R is genuine and no replay, even if R is stolen *)
query i: pkey, r: pkey, m: bitstring; inj-event(RGot(i, r, m)) ==> inj-event(ISent(i, r, m)) || event(Stolen(i)).
(* Q a frame to I is genuine and no replay, even if I is stolen *)
query i: pkey, r: pkey, m: bitstring; inj-event(IGot(i, r, m)) ==> inj-event(RSent(i, r, m)) || event(Stolen(r)).
')')
letfun first(m1: bitstring, eR: point) = H(Lh1, (cid, m1, eR)).
letfun second(h1: bitstring, p: pkey) = (Lresp, cid, ifdef(`MUTANT_NO_H1', `', `h1,') mid(p)).
letfun third(h2: bitstring, p: pkey) = (Linit, cid, ifdef(`MUTANT_NO_H2', `', `h2,') mid(p)).

let initiator(sk: skey, siv: bitstring) =
  new x: scalar;
  let eI = mul(base, x) in
  let n = H(Lnonce, (siv, eI)) in
  let m1 = (n, seal(H(Lgate, (G, cid)), n, (eI, cid))) in
  event M1Sent(m1); out(net, m1);
  in(net, (eR: point, c2: bitstring));
  let dh = mul(eR, x) in let h1 = first(m1, eR) in
  let (cR: bitstring, sR: bitstring) = open(kdf(Lk2, dh, h1), h1, c2) in
  let r = holder(cR) in
  if r <> pk(sk) then
  if verify(r, second(h1, r), sR) then
  event IProved(r, h1);
  let h2 = H(Lh2, (h1, eR, c2)) in
  let m3 = seal(kdf(Lk3, dh, h1), h2, (certificate(pk(sk)), sign(sk, third(h2, pk(sk))))) in
  let h3 = H(Lh3, (h2, m3)) in
  let sIR = kdf(Lir, dh, h3) in let sRI = kdf(Lri, dh, h3) in
  new m: bitstring;
  event ISigned(pk(sk), r, sIR); event ISent(pk(sk), r, m);
  out(net, (m3, H(Lhdr, sIR), seal(sIR, H(Lhdr, sIR), m)));
  in(net, (=H(Lhdr, sRI), f: bitstring));
  let a = open(sRI, H(Lhdr, sRI), f) in
ifdef(`ROTATION', `
  let (revoked: bitstring, announcement: bitstring, k: bitstring) = a in
  if ifdef(`MUTANT_UNSIGNED_KEY', `true',
    `verify(pk(authority), (Lannounce, cid, H(Lkey, k)), announcement)') then
  event Took(k, revoked).
', `
  event IGot(pk(sk), r, a).
')

let responder(sk: skey, fixed: scalar) =
  in(net, m1: bitstring);
  let (n: bitstring, c1: bitstring) = m1 in
  let (eI: point, =cid) = open(H(Lgate, (G, cid)), n, c1) in
  event M1Taken(m1);
  ifdef(`MUTANT_FIXED_ER', `let y = fixed in', `new y: scalar;')
  let eR = mul(base, y) in let dh = mul(eI, y) in let h1 = first(m1, eR) in
  event RSigned(pk(sk), h1);
  let c2 = seal(kdf(Lk2, dh, h1), h1, (certificate(pk(sk)), sign(sk, second(h1, pk(sk))))) in
  out(net, (eR, c2));
  in(net, m3: bitstring);
  let h2 = H(Lh2, (h1, eR, c2)) in
  let (cI: bitstring, sI: bitstring) = open(kdf(Lk3, dh, h1), h2, m3) in
  let i = holder(cI) in
  if i <> pk(sk) then
  if verify(i, third(h2, i), sI) then
  let h3 = H(Lh3, (h2, m3)) in
  let sIR = kdf(Lir, dh, h3) in let sRI = kdf(Lri, dh, h3) in
  event RProved(i, pk(sk), sIR);
ifdef(`ROTATION', `
  let revoked = revocation(pk(thief)) in
  if ifdef(`MUTANT_ANY_CALLER', `true', `revoked <> revocation(i)') then
  let m = (ifdef(`MUTANT_KEY_FIRST', `none', `revoked'), announced(), K) in
', `
  new m: bitstring; event RSent(i, pk(sk), m);
')
  out(net, (H(Lhdr, sRI), seal(sRI, H(Lhdr, sRI), m)));
  in(net, (=H(Lhdr, sIR), f: bitstring));
  let a = open(sIR, H(Lhdr, sIR), f) in event RGot(i, pk(sk), a).

process
  out(net, pk(authority)); ifdef(`OUTSIDER', `', `out(net, G);')
  ifdef(`ROTATION', `out(net, (thief, certificate(pk(thief)), revocation(pk(thief)), announced()));')
  ! new sk: skey; new siv: bitstring; new fixed: scalar; out(net, (certificate(pk(sk)), siv));
  ((! initiator(sk, siv)) | (! responder(sk, fixed))
  | ifdef(`ROTATION', `ifdef(`THEFTS', `out(net, sk)', `0')',
    `(event Stolen(pk(sk)); out(net, (sk, fixed)))'))
