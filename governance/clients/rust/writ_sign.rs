//! Signs and verifies Kafka records for Writ (docs/reference/signatures.md): one detached JWS in the record header
//! HEADER. The crate writ-sign has it, with Keys and refusal; or copy this file, which needs the crates base64, ring
//! and serde_json.
//! SPDX-License-Identifier: Apache-2.0
//!
//! ```ignore
//! let signer = Signer::from_file("shop.key")?; // made by `writ key new --out`
//! let record = Record { topic: "shop.orders", key: Some(key), value: Some(value),
//!                       headers: &[("tenant", Some(tenant))] };
//! let signature = signer.sign(&record, &["tenant"])?;
//! // produce it with one more header: HEADER, signature
//! ```
//! Sign when sending: the broker compares the signature's time with its own.
use base64::{engine::general_purpose::URL_SAFE_NO_PAD as BASE64URL, Engine};
use ring::rand::{SecureRandom, SystemRandom};
use ring::signature::{Ed25519KeyPair, UnparsedPublicKey, ED25519};
use serde_json::{Map, Value};
use std::time::{SystemTime, UNIX_EPOCH};

pub const HEADER: &str = "x-jws-signature";
/// The largest number of records that one signature covers.
pub const GROUP_MAX: usize = 1024;

/// What a signature binds, as it is given to the Kafka client; None is null.
#[derive(Clone, Copy, Default)]
pub struct Record<'a> {
    pub topic: &'a str,
    pub key: Option<&'a [u8]>,
    pub value: Option<&'a [u8]>,
    pub headers: &'a [(&'a str, Option<&'a [u8]>)], // in the order of the record
}

/// Why a signature does not hold. code: malformed, algorithm, key-unknown, context or invalid.
#[derive(Debug)]
pub struct Refused {
    pub code: &'static str,
    pub why: String,
}

impl std::fmt::Display for Refused {
    fn fmt(&self, f: &mut std::fmt::Formatter) -> std::fmt::Result {
        write!(f, "{}: {}", self.code, self.why)
    }
}

impl std::error::Error for Refused {}

pub(crate) fn refused(code: &'static str, why: impl Into<String>) -> Refused {
    Refused { code, why: why.into() }
}

fn malformed() -> Refused {
    refused("malformed", "not a detached JWS, or a member of its protected header is missing or wrong")
}

fn lp(to: &mut Vec<u8>, text: Option<&[u8]>) {
    to.extend(text.map_or(u32::MAX, |t| t.len() as u32).to_be_bytes());
    to.extend(text.unwrap_or_default());
}

/// SHA-256 over topic, key, null-ness and the covered headers.
fn context(r: &Record, cover: &[&str]) -> ring::digest::Digest {
    let mut text = b"ctx1".to_vec();
    lp(&mut text, Some(r.topic.as_bytes()));
    lp(&mut text, r.key);
    text.push(r.value.is_none() as u8);
    for name in cover {
        let values: Vec<_> = r.headers.iter().filter(|(n, _)| n == name).collect();
        lp(&mut text, Some(name.as_bytes()));
        text.extend((values.len() as u32).to_be_bytes());
        values.iter().for_each(|(_, value)| lp(&mut text, *value));
    }
    ring::digest::digest(&ring::digest::SHA256, &text)
}

fn message(head: &str, payload: &[u8]) -> Vec<u8> {
    [head.as_bytes(), b".", payload].concat()
}

/// Hashes a leaf (prefix 0) or an inner node (prefix 1), as in RFC 9162, section 2.1.
fn tree_hash(prefix: u8, first: &[u8], second: &[u8]) -> Vec<u8> {
    ring::digest::digest(&ring::digest::SHA256, &[&[prefix], first, second].concat()).as_ref().to_vec()
}

/// Appends the path of each leaf to its proof, and returns the root.
fn build_tree(mut nodes: Vec<Vec<u8>>, proofs: &mut [Vec<u8>]) -> Vec<u8> {
    let mut level = 0;
    while nodes.len() > 1 {
        for (i, proof) in proofs.iter_mut().enumerate() {
            proof.extend(nodes.get((i >> level) ^ 1).into_iter().flatten());
        }
        nodes = nodes.chunks(2).map(|n| n.get(1).map_or_else(|| n[0].clone(), |right| tree_hash(1, &n[0], right))).collect();
        level += 1;
    }
    nodes.remove(0)
}

/// The root that the proof leads to, or None if the proof does not fit a group of this size.
fn root_of(leaves: u64, proof: &[u8], value: &[u8]) -> Option<Vec<u8>> {
    let mut path = proof.get(46..)?.chunks(32);
    let index = u64::from(u16::from_be_bytes([proof[0], proof[1]]));
    if index >= leaves || leaves > GROUP_MAX as u64 {
        return None;
    }
    let mut node = tree_hash(0, &proof[2..46], value);
    for level in (0..10).filter(|level| (index >> level) ^ 1 <= (leaves - 1) >> level) {
        let sibling = path.next().filter(|hash| hash.len() == 32)?;
        node = if (index >> level) & 1 == 1 { tree_hash(1, sibling, &node) } else { tree_hash(1, &node, sibling) };
    }
    path.next().is_none().then_some(node)
}

/// Signs with one key; may be shared by threads.
pub struct Signer {
    kid: String, // "<producer>/<key>"
    key: Ed25519KeyPair,
}

impl Signer {
    /// seed: the 32 bytes of a secret key.
    pub fn new(kid: &str, seed: &[u8]) -> Result<Signer, &'static str> {
        let key = Ed25519KeyPair::from_seed_unchecked(seed).map_err(|_| "not the 32 bytes of an Ed25519 key")?;
        Ok(Signer { kid: kid.into(), key })
    }

    /// Reads a JWK (RFC 8037) such as `writ key new --out FILE` writes.
    pub fn from_file(path: &str) -> Result<Signer, Box<dyn std::error::Error>> {
        let jwk: Value = serde_json::from_slice(&std::fs::read(path)?)?;
        let text = |name: &str| jwk[name].as_str().unwrap_or_default();
        if text("kty") != "OKP" || text("crv") != "Ed25519" || text("d").is_empty() {
            return Err(format!("{path} is not a secret Ed25519 key (JWK, kty OKP)").into());
        }
        Ok(Signer::new(text("kid"), &BASE64URL.decode(text("d"))?)?)
    }

    /// The header's value. cover: names of headers that the signature binds.
    pub fn sign(&self, r: &Record, cover: &[&str]) -> Result<String, &'static str> {
        let mut jti = [0; 12];
        SystemRandom::new().fill(&mut jti).map_err(|_| "no random bytes")?;
        let now = SystemTime::now().duration_since(UNIX_EPOCH).map_err(|_| "a clock before 1970")?;
        self.sign_at(r, cover, now.as_millis() as u64, &jti)
    }

    /// The same with a time (ms since 1970) and an id (never the same twice) of the caller's.
    pub fn sign_at(&self, r: &Record, cover: &[&str], iat: u64, jti: &[u8; 12]) -> Result<String, &'static str> {
        let own = format!(r#""jti":"{}","ctx":"{}""#, BASE64URL.encode(jti), BASE64URL.encode(context(r, cover)));
        self.jws(r#"["b64"]"#, iat, &own, cover, r.value.unwrap_or_default())
    }

    /// The header's value for each record, with one signature for every GROUP_MAX records. The contracts need
    /// `signing.groups: allow`.
    pub fn sign_many(&self, records: &[Record], cover: &[&str]) -> Result<Vec<String>, &'static str> {
        let mut jti = vec![[0; 12]; records.len()];
        SystemRandom::new().fill(jti.as_flattened_mut()).map_err(|_| "no random bytes")?;
        let now = SystemTime::now().duration_since(UNIX_EPOCH).map_err(|_| "a clock before 1970")?;
        self.sign_many_at(records, cover, now.as_millis() as u64, &jti)
    }

    /// The same with a given time (ms since 1970) and a given id for each record.
    pub fn sign_many_at(
        &self, records: &[Record], cover: &[&str], iat: u64, jti: &[[u8; 12]],
    ) -> Result<Vec<String>, &'static str> {
        if jti.len() != records.len() {
            return Err("jti must have 12 bytes for each record");
        }
        let mut made = Vec::with_capacity(records.len());
        for (group, ids) in records.chunks(GROUP_MAX).zip(jti.chunks(GROUP_MAX)) {
            let mut proofs: Vec<_> = group.iter().enumerate()
                .map(|(i, r)| [&(i as u16).to_be_bytes()[..], &ids[i], context(r, cover).as_ref()].concat()).collect();
            let nodes = group.iter().zip(&proofs).map(|(r, p)| tree_hash(0, &p[2..], r.value.unwrap_or_default())).collect();
            let root = build_tree(nodes, &mut proofs);
            let jws = self.jws(r#"["b64","leaves"]"#, iat, &format!(r#""leaves":{}"#, group.len()), cover, &root)?;
            made.extend(proofs.iter().map(|proof| format!("{jws}~{}", BASE64URL.encode(proof))));
        }
        Ok(made)
    }

    fn jws(&self, crit: &str, iat: u64, own: &str, cover: &[&str], payload: &[u8]) -> Result<String, &'static str> {
        let sh = if cover.is_empty() { String::new() } else { format!(",\"sh\":{}", Value::from(cover.to_vec())) };
        let text = format!(
            r#"{{"alg":"EdDSA","b64":false,"crit":{crit},"kid":{},"iat":{iat},{own}{sh}}}"#,
            Value::from(self.kid.as_str()));
        if text.len() > 512 {
            return Err("key id and covered header names are too long");
        }
        let head = BASE64URL.encode(text);
        let signature = BASE64URL.encode(self.key.sign(&message(&head, payload)));
        Ok(format!("{head}..{signature}"))
    }
}

/// The members of the protected header, as far as they are well formed, with jti and ctx of a group's proof.
fn decode(head: &str, proof: Option<&[u8]>) -> Result<Map<String, Value>, Refused> {
    let text = BASE64URL.decode(head).map_err(|_| malformed())?;
    let mut p: Map<String, Value> = serde_json::from_slice(&text).map_err(|_| malformed())?;
    if let Some(alg) = p.get("alg").and_then(Value::as_str).filter(|alg| !["EdDSA", "Ed25519"].contains(alg)) {
        return Err(refused("algorithm", alg));
    }
    if let Some(proof) = proof {
        for (name, range) in [("jti", 2..14), ("ctx", 14..46)] {
            if p.insert(name.into(), BASE64URL.encode(proof.get(range).ok_or_else(malformed)?).into()).is_some() {
                return Err(malformed());
            }
        }
    }
    let crit = if proof.is_some() { vec!["b64", "leaves"] } else { vec!["b64"] };
    let length = |name| p.get(name).and_then(Value::as_str).map_or(0, str::len);
    let encoded = |name, n| length(name) == n && BASE64URL.decode(p[name].as_str().unwrap_or_default()).is_ok();
    let covered = p.get("sh").map_or(Some(vec![]), |sh| sh.as_array()?.iter().map(Value::as_str).collect());
    let good = text.len() <= 512
        && length("alg") > 0
        && p.get("b64") == Some(&Value::Bool(false))
        && p.get("crit") == Some(&Value::from(crit))
        && (1..=128).contains(&length("kid"))
        && p.get("iat").and_then(Value::as_u64).is_some_and(|iat| iat < 1 << 53)
        && encoded("jti", 16)
        && encoded("ctx", 43)
        && covered.is_some_and(|names| {
            names.len() <= 16 && names.iter().enumerate().all(|(i, name)| !names[..i].contains(name))
        });
    good.then_some(p).ok_or_else(malformed)
}

/// The signature's protected header (kid, iat, jti, ...). find gives the public key (32 bytes) that was valid
/// under an id at a time (ms), or None.
pub fn verify(
    signature: &[u8], r: &Record, find: impl Fn(&str, u64) -> Option<Vec<u8>>,
) -> Result<Map<String, Value>, Refused> {
    let text = std::str::from_utf8(signature).ok().filter(|t| t.len() <= 1536).ok_or_else(malformed)?;
    let (text, proof) = match text.split_once('~') {
        Some((jws, proof)) => (jws, Some(BASE64URL.decode(proof).map_err(|_| malformed())?)),
        None => (text, None),
    };
    let (head, signed) = text.split_once("..").filter(|(_, s)| s.len() == 86).ok_or_else(malformed)?;
    let signed = BASE64URL.decode(signed).map_err(|_| malformed())?;
    let p = decode(head, proof.as_deref())?;
    let value = r.value.unwrap_or_default();
    let leaves = p.get("leaves").and_then(Value::as_u64).unwrap_or_default();
    let root = proof.map(|proof| root_of(leaves, &proof, value).ok_or_else(malformed)).transpose()?;
    let kid = p["kid"].as_str().unwrap_or_default();
    let key = find(kid, p["iat"].as_u64().unwrap_or_default()).ok_or_else(|| refused("key-unknown", kid))?;
    let cover: Vec<&str> = p.get("sh").and_then(Value::as_array).into_iter().flatten().filter_map(Value::as_str).collect();
    if p["ctx"] != BASE64URL.encode(context(r, &cover)) {
        return Err(refused("context", "made for another topic, key or header value"));
    }
    UnparsedPublicKey::new(&ED25519, key)
        .verify(&message(head, root.as_deref().unwrap_or(value)), &signed)
        .map_err(|_| refused("invalid", "does not fit the value and the key"))?;
    Ok(p)
}
