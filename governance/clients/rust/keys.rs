//! The public keys that a cluster has.
use crate::writ_sign::{refused, verify, Record, Refused, HEADER};
use base64::{engine::general_purpose::URL_SAFE_NO_PAD as BASE64URL, Engine};
use serde_json::{Map, Value};
use std::cell::RefCell;
use std::collections::HashMap;
use std::io;
use std::path::Path;
use std::sync::Mutex;
use std::time::{Duration, Instant, UNIX_EPOCH};
use ureq::tls::{parse_pem, PemItem, RootCerts, TlsConfig};

const ANSWER_MAX: u64 = 1 << 20;
const AGAIN: Duration = Duration::from_secs(1);

/// Why Keys::verify did not verify a record.
#[derive(Debug)]
pub enum NotVerified {
    /// The signature does not hold. Its code may also be missing, duplicate, key-inactive or key-revoked.
    Refused(Refused),
    /// No node told the keys: nothing is known of the signature. Try again later.
    KeysUnavailable(String),
}

impl std::fmt::Display for NotVerified {
    fn fmt(&self, f: &mut std::fmt::Formatter) -> std::fmt::Result {
        match self {
            NotVerified::Refused(refused) => refused.fmt(f),
            NotVerified::KeysUnavailable(why) => write!(f, "the cluster's keys are unavailable: {why}"),
        }
    }
}

impl std::error::Error for NotVerified {}

impl From<Refused> for NotVerified {
    fn from(refused: Refused) -> Self {
        NotVerified::Refused(refused)
    }
}

struct Producer {
    keys: HashMap<String, Value>,
    asked: Instant,
    missed: Option<Instant>, // when it was asked again for a key that was not there
}

/// Verifies records with the public keys that a cluster has. May be shared by threads.
///
/// A producer's keys are asked for once in max_age, so a revocation is seen after that time at the latest; a key
/// that is new at once.
pub struct Keys {
    servers: Vec<String>,
    token: Option<String>,
    max_age: Duration,
    timeout: Duration,
    most: usize,
    tls: TlsConfig,
    known: Mutex<HashMap<String, Producer>>,
}

impl Keys {
    /// servers: admin addresses of one node or several; the first that answers counts.
    pub fn new<S: Into<String>>(servers: impl IntoIterator<Item = S>) -> Keys {
        Keys {
            servers: servers.into_iter().map(Into::into).collect(),
            token: None,
            max_age: Duration::from_secs(60),
            timeout: Duration::from_secs(5),
            most: 1000,
            tls: TlsConfig::default(),
            known: Mutex::default(),
        }
    }

    pub fn token(mut self, token: impl Into<String>) -> Keys {
        self.token = Some(token.into());
        self
    }

    /// Trusts the authorities in a PEM file for https://, in place of the public ones.
    pub fn ca_file(mut self, path: impl AsRef<Path>) -> io::Result<Keys> {
        let mut roots = vec![];
        for item in parse_pem(&std::fs::read(&path)?) {
            if let PemItem::Certificate(certificate) = item.map_err(ureq::Error::into_io)? {
                roots.push(certificate);
            }
        }
        if roots.is_empty() {
            let why = format!("{} contains no certificate", path.as_ref().display());
            return Err(io::Error::new(io::ErrorKind::InvalidData, why));
        }
        self.tls = TlsConfig::builder().root_certs(RootCerts::new_with_certs(&roots)).build();
        Ok(self)
    }

    /// How old remembered keys may be: a minute, unless said here.
    pub fn max_age(mut self, max_age: Duration) -> Keys {
        self.max_age = max_age;
        self
    }

    /// How long each server may take: 5 s, unless said here.
    pub fn timeout(mut self, timeout: Duration) -> Keys {
        self.timeout = timeout;
        self
    }

    /// Of how many producers keys are kept: 1000, unless said here.
    pub fn most(mut self, most: usize) -> Keys {
        self.most = most;
        self
    }

    /// Verifies a record as a consumer got it, with its signature among its headers. Returns the signature's
    /// protected header: kid says who wrote the record, iat when.
    pub fn verify(&self, r: &Record) -> Result<Map<String, Value>, NotVerified> {
        let mut found = r.headers.iter().filter(|(name, _)| *name == HEADER);
        let signature = found.next().ok_or_else(|| refused("missing", format!("no header {HEADER}")))?;
        if found.next().is_some() {
            return Err(refused("duplicate", format!("several headers {HEADER}")).into());
        }
        let why = RefCell::new(None);
        let judged = verify(signature.1.unwrap_or_default(), r, |kid, iat| {
            self.find(kid, iat).unwrap_or_else(|error| {
                why.replace(Some(error));
                None
            })
        });
        match why.into_inner() {
            Some(error) => Err(error),
            None => Ok(judged?),
        }
    }

    fn find(&self, kid: &str, iat: u64) -> Result<Option<Vec<u8>>, NotVerified> {
        let good = |name: &str| {
            !["", ".", ".."].contains(&name)
                && name.bytes().all(|b| b.is_ascii_alphanumeric() || b"._-".contains(&b))
        };
        let Some((producer, id)) = kid.split_once('/').filter(|(p, id)| good(p) && good(id)) else {
            return Ok(None);
        };
        let Some(key) = self.key(producer, id)? else {
            return Ok(None);
        };
        let ms = |name: &str| {
            let time = humantime::parse_rfc3339(key[name].as_str()?).ok()?;
            Some(time.duration_since(UNIX_EPOCH).ok()?.as_millis() as u64)
        };
        if ms("revoked_at").is_some_and(|at| iat >= at) {
            return Err(refused("key-revoked", format!("{kid} was revoked before this was signed")).into());
        }
        if ms("not_before").is_some_and(|at| iat < at) || ms("not_after").is_some_and(|at| iat > at) {
            return Err(refused("key-inactive", format!("{kid} was not valid when this was signed")).into());
        }
        Ok(BASE64URL.decode(key["public_key"].as_str().unwrap_or_default()).ok())
    }

    fn key(&self, producer: &str, id: &str) -> Result<Option<Value>, NotVerified> {
        let mut known = self.known.lock().unwrap_or_else(|broken| broken.into_inner());
        let now = Instant::now();
        let missed = match known.get(producer) {
            Some(p) if now - p.asked < self.max_age => match p.keys.get(id) {
                Some(key) => return Ok(Some(key.clone())),
                None if p.missed.is_some_and(|at| now - at < AGAIN) => return Ok(None),
                None => Some(now), // it may be new
            },
            _ => None,
        };
        let keys = self.ask(producer)?;
        let key = keys.get(id).cloned();
        known.insert(producer.into(), Producer { keys, asked: now, missed });
        if known.len() > self.most {
            let oldest = known.iter().min_by_key(|(_, p)| p.asked).map(|(name, _)| name.clone());
            oldest.and_then(|name| known.remove(&name));
        }
        Ok(key)
    }

    fn ask(&self, producer: &str) -> Result<HashMap<String, Value>, NotVerified> {
        let mut faults = vec![];
        for server in &self.servers {
            match self.ask_server(server, producer) {
                Ok(keys) => return Ok(keys),
                Err(error) => faults.push(format!("{server}: {error}")),
            }
        }
        let why = if faults.is_empty() { "no server was named".into() } else { faults.join("; ") };
        Err(NotVerified::KeysUnavailable(why))
    }

    fn ask_server(&self, server: &str, producer: &str) -> Result<HashMap<String, Value>, Box<dyn std::error::Error>> {
        let url = format!("{}/v1/producers/{producer}/keys", server.trim_end_matches('/'));
        let agent = ureq::Agent::config_builder().tls_config(self.tls.clone()).build().new_agent();
        let mut request = agent
            .get(url)
            .config()
            .timeout_global(Some(self.timeout))
            .max_redirects(0) // the token goes to the servers that were named, and nowhere else
            .http_status_as_error(false)
            .build();
        if let Some(token) = &self.token {
            request = request.header("authorization", format!("Bearer {token}"));
        }
        let mut answer = request.call()?;
        match answer.status().as_u16() {
            404 => return Ok(HashMap::new()), // no such producer
            200 => {}
            other => return Err(format!("status {other}").into()),
        }
        let text = answer.body_mut().with_config().limit(ANSWER_MAX).read_to_vec()?;
        let told: Value = serde_json::from_slice(&text)?;
        let items = told["items"].as_array().ok_or("no list of keys")?;
        Ok(items.iter().filter_map(|key| Some((key["id"].as_str()?.into(), key.clone()))).collect())
    }
}
