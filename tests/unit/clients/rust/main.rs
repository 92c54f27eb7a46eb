//! The Rust helper against the shared vectors: clients-sign FOLDER (governance/clients).
#[path = "../../../../governance/clients/rust/writ_sign.rs"]
#[allow(dead_code)] // the file of a key
mod writ_sign;
#[path = "../../../../governance/clients/rust/refusal.rs"]
mod refusal;

use base64::{engine::general_purpose::STANDARD, engine::general_purpose::URL_SAFE_NO_PAD, Engine};
use serde_json::Value;
use std::collections::HashMap;
use writ_sign::{verify, Record, Signer};

fn plain(text: &Value) -> Option<Vec<u8>> {
    text.as_str().map(|t| STANDARD.decode(t).unwrap())
}

fn url(text: &Value) -> Vec<u8> {
    URL_SAFE_NO_PAD.decode(text.as_str().unwrap()).unwrap()
}

/// Calls act with a vector's record.
fn with<T>(v: &Value, act: impl Fn(&Record) -> T) -> T {
    act(&record(&v["record"]))
}

fn record(r: &Value) -> Record<'_> {
    let bytes = |text: &Value| plain(text).map(|data| &*data.leak());
    let headers: Vec<_> = r["headers"].as_array().unwrap().iter().map(|h| (h[0].as_str().unwrap(), bytes(&h[1]))).collect();
    Record { topic: r["topic"].as_str().unwrap(), key: bytes(&r["key"]), value: bytes(&r["value"]), headers: headers.leak() }
}

/// What it makes of refusals.
fn refusals(folder: &str) {
    let told: Value = serde_json::from_slice(&std::fs::read(folder.to_string() + "/refusals.json").unwrap()).unwrap();
    let cases = told["cases"].as_array().unwrap();
    for c in cases {
        let message = c["message"].as_str().unwrap();
        let r = refusal::refusal(c["number"].as_i64().unwrap() as i32, message, c["together"].as_u64().unwrap() as usize);
        let texts = [r.action.to_string(), r.code, r.path, r.detail, r.topic];
        for (name, got) in ["action", "code", "path", "detail", "topic"].iter().zip(texts) {
            assert_eq!(c[name], got, "{message}");
        }
        assert!(c["retry"] == r.action.retry() && c["version"] == r.version, "{message}");
    }
    assert!(cases.len() > 20);
}

fn main() {
    let folder = std::env::args().nth(1).expect("usage: clients-sign FOLDER");
    refusals(&folder);
    let vectors: Value = serde_json::from_slice(&std::fs::read(folder + "/vectors.json").unwrap()).unwrap();
    let (mut keys, mut signers, mut checks) = (HashMap::new(), HashMap::new(), 0);
    for k in vectors["keys"].as_array().unwrap() {
        let kid = k["kid"].as_str().unwrap();
        keys.insert(kid, url(&k["public"]));
        signers.insert(kid, Signer::new(kid, &url(&k["seed"])).unwrap());
    }
    let find = |kid: &str, _: u64| keys.get(kid).cloned();
    let status = |v: &Value| with(v, |r| verify(v["header"].as_str().unwrap().as_bytes(), r, find).map_or_else(|e| e.code, |_| "ok"));
    for v in vectors["accept"].as_array().unwrap() {
        assert_eq!(status(v), "ok", "{}", v["name"]);
        let unknown = with(v, |r| verify(v["header"].as_str().unwrap().as_bytes(), r, |_, _| None).unwrap_err().code);
        assert_eq!(unknown, "key-unknown", "{}", v["name"]);
        if v["exact"] == true {
            let cover: Vec<&str> = v["sh"].as_array().unwrap().iter().map(|n| n.as_str().unwrap()).collect();
            let jti = url(&v["jti"]).try_into().unwrap();
            let signer = &signers[v["kid"].as_str().unwrap()];
            let made = with(v, |r| signer.sign_at(r, &cover, v["iat"].as_u64().unwrap(), &jti).unwrap());
            assert_eq!(v["header"], made, "{}", v["name"]);
        }
        checks += 1;
    }
    for v in ["refuse", "group_threats"].iter().flat_map(|list| vectors[list].as_array().unwrap()) {
        let got = status(v);
        assert!(v["status"] == got || v["lax"] == true && got == "ok", "{}: {got}", v["name"]);
        checks += 1;
    }
    let r = Record { topic: "t", value: Some(b"v"), headers: &[("a", Some(b"1"))], ..Record::default() };
    let made = [0; 2].map(|_| signers["shop/main"].sign(&r, &["a"]).unwrap());
    assert_ne!(made[0], made[1]);
    assert_eq!(verify(made[0].as_bytes(), &r, find).unwrap()["kid"], "shop/main");
    for g in vectors["groups"].as_array().unwrap() {
        let each = |name: &str| g[name].as_array().unwrap().iter();
        let records: Vec<_> = each("records").map(record).collect();
        let cover: Vec<_> = each("sh").map(|name| name.as_str().unwrap()).collect();
        let jti: Vec<_> = each("jti").map(|one| url(one).try_into().unwrap()).collect();
        let made = signers[g["kid"].as_str().unwrap()].sign_many_at(&records, &cover, g["iat"].as_u64().unwrap(), &jti).unwrap();
        assert_eq!(g["headers"], Value::from(made.clone()), "{}", g["name"]);
        for (i, header) in made.iter().enumerate() {
            assert_eq!(verify(header.as_bytes(), &records[i], find).unwrap()["jti"], g["jti"][i]);
        }
    }
    let many = signers["shop/main"].sign_many(&[r; 1025], &["a"]).unwrap();
    assert_eq!([1023, 1024].map(|i| verify(many[i].as_bytes(), &r, find).unwrap()["leaves"].clone()), [1024, 1]);
    assert!(checks > 75);
    println!("{checks} vectors");
}
