(* SPDX-License-Identifier: ISC *)
(* Primitives of kith-protocol(7), as perfect symbolic functions. One cluster; one authority.
   The authority is never stolen, and encodings are unambiguous. A stream has one frame in each
   direction, so the order of frames is not proved, nor is the order of a rotation's steps. *)
free net: channel.
type skey. type pkey. type scalar. type point.
const base: point.
fun mul(point, scalar): point.
equation forall x: scalar, y: scalar; mul(mul(base, x), y) = mul(mul(base, y), x).
fun pk(skey): pkey.
fun sign(skey, bitstring): bitstring.
reduc forall k: skey, m: bitstring; verify(pk(k), m, sign(k, m)) = true.
reduc forall k: skey, m: bitstring; signed(sign(k, m)) = m.
fun H(bitstring, bitstring): bitstring.
fun kdf(bitstring, point, bitstring): bitstring.
fun mid(pkey): bitstring.
fun seal(bitstring, bitstring, bitstring): bitstring. (* key, nonce and additional data, text *)
reduc forall k: bitstring, a: bitstring, m: bitstring; open(k, a, seal(k, a, m)) = m.
const cid, Lcert, Lgate, Lnonce: bitstring.
free authority: skey [private].
free G: bitstring [private].
letfun certificate(p: pkey) = (p, sign(authority, (Lcert, cid, p))).
letfun holder(c: bitstring) =
  let (p: pkey, s: bitstring) = c in if verify(pk(authority), (Lcert, cid, p), s) then p.
(* Any member's identity can be stolen at any time, which also models malicious members. *)
event Stolen(pkey).
