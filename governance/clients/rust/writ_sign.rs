//! Signs and verifies Kafka records for Writ (docs/reference/signatures.md): one detached JWS in the record header
//! HEADER. The crate writ-sign has it, with Keys and refusal; or copy this file, which needs the crates base64, ring
//! and serde_json.
//! SPDX-License-Identifier: Apache-2.0
//!
//! ```ignore
//! let signer = Signer::from_file("shop.key")?; // made by `writ key new --out`
//! let record = Record { topic: "shop.orders", key: Some(key), value: Some(value),
//!                       headers: &[("traceparent", Some(trace))] };
//! let signature = signer.sign(&record, &["traceparent"])?;
//! // produce it with one more header: HEADER, signature
//! ```
//! Sign when sending: the broker compares the signature's time with its own.
use base64::{engine::general_purpose::URL_SAFE_NO_PAD as BASE64URL, Engine};
use ring::rand::{SecureRandom, SystemRandom};
use ring::signature::{Ed25519KeyPair, UnparsedPublicKey, ED25519};
use serde_json::{Map, Value};
use std::time::{SystemTime, UNIX_EPOCH};

pub const HEADER: &str = "x-jws-signature";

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
fn context(r: &Record, cover: &[&str]) -> String {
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
    BASE64URL.encode(ring::digest::digest(&ring::digest::SHA256, &text))
}

fn message(head: &str, r: &Record) -> Vec<u8> {
    [head.as_bytes(), b".", r.value.unwrap_or_default()].concat()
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
        let sh = if cover.is_empty() { String::new() } else { format!(",\"sh\":{}", Value::from(cover.to_vec())) };
        let text = format!(
            r#"{{"alg":"EdDSA","b64":false,"crit":["b64"],"kid":{},"iat":{iat},"jti":"{}","ctx":"{}"{sh}}}"#,
            Value::from(self.kid.as_str()), BASE64URL.encode(jti), context(r, cover));
        if text.len() > 512 {
            return Err("key id and covered header names are too long");
        }
        let head = BASE64URL.encode(text);
        let signature = BASE64URL.encode(self.key.sign(&message(&head, r)));
        Ok(format!("{head}..{signature}"))
    }
}

/// The members of the protected header, as far as they are well formed.
fn decode(head: &str) -> Result<Map<String, Value>, Refused> {
    let text = BASE64URL.decode(head).map_err(|_| malformed())?;
    let p: Map<String, Value> = serde_json::from_slice(&text).map_err(|_| malformed())?;
    if let Some(alg) = p.get("alg").and_then(Value::as_str).filter(|alg| !["EdDSA", "Ed25519"].contains(alg)) {
        return Err(refused("algorithm", alg));
    }
    let length = |name| p.get(name).and_then(Value::as_str).map_or(0, str::len);
    let encoded = |name, n| length(name) == n && BASE64URL.decode(p[name].as_str().unwrap_or_default()).is_ok();
    let covered = p.get("sh").map_or(Some(vec![]), |sh| sh.as_array()?.iter().map(Value::as_str).collect());
    let good = text.len() <= 512
        && length("alg") > 0
        && p.get("b64") == Some(&Value::Bool(false))
        && p.get("crit") == Some(&Value::from(vec!["b64"]))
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
    let text = std::str::from_utf8(signature).ok().filter(|t| t.len() <= 1024).ok_or_else(malformed)?;
    let (head, signed) = text.split_once("..").filter(|(_, s)| s.len() == 86).ok_or_else(malformed)?;
    let signed = BASE64URL.decode(signed).map_err(|_| malformed())?;
    let p = decode(head)?;
    let kid = p["kid"].as_str().unwrap_or_default();
    let key = find(kid, p["iat"].as_u64().unwrap_or_default()).ok_or_else(|| refused("key-unknown", kid))?;
    let cover: Vec<&str> = p.get("sh").and_then(Value::as_array).into_iter().flatten().filter_map(Value::as_str).collect();
    if p["ctx"] != context(r, &cover) {
        return Err(refused("context", "made for another topic, key or header value"));
    }
    UnparsedPublicKey::new(&ED25519, key)
        .verify(&message(head, r), &signed)
        .map_err(|_| refused("invalid", "does not fit the value and the key"))?;
    Ok(p)
}
