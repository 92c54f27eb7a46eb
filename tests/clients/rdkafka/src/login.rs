//! What an application gives the client to log in with a token, and where it hears why it is not let in.
use crate::steps::{check, var, Outcome};
use rdkafka::admin::AdminClient;
use rdkafka::bindings::rd_kafka_oauthbearer_set_token;
use rdkafka::client::{ClientContext, OAuthToken};
use rdkafka::consumer::ConsumerContext;
use rdkafka::error::{KafkaError, RDKafkaErrorCode};
use rdkafka::types::RDKafkaRespErr;
use std::ffi::{c_char, CStr, CString};
use std::sync::Mutex;
use std::time::SystemTime;

/// What the context was told last; a record's own error says only that time ran out.
pub static LAST_ERROR: Mutex<String> = Mutex::new(String::new());

pub struct Login;

impl ClientContext for Login {
    const ENABLE_REFRESH_OAUTH_TOKEN: bool = true;

    fn generate_oauth_token(&self, _: Option<&str>) -> Outcome<OAuthToken> {
        let now_ms = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH)?.as_millis() as i64;
        Ok(OAuthToken { token: var("CLIENTS_TOKEN"), principal_name: "alice".into(), lifetime_ms: now_ms + 3_000_000 })
    }

    fn error(&self, error: KafkaError, reason: &str) {
        eprintln!("{error}: {reason}");
        if error.rdkafka_error_code() != Some(RDKafkaErrorCode::AllBrokersDown) {
            *LAST_ERROR.lock().unwrap() = format!("{error}: {reason}");
        }
    }
}

impl ConsumerContext for Login {}

/// An AdminClient never polls the queue in which librdkafka asks for a token, so its context is not asked.
pub fn give_token(admin: &AdminClient<Login>) -> Outcome<()> {
    if var("CLIENTS_TOKEN").is_empty() {
        return Ok(());
    }
    let given = Login.generate_oauth_token(None)?;
    let (token, name) = (CString::new(given.token)?, CString::new(given.principal_name)?);
    let mut why = [0 as c_char; 500];
    // SAFETY: the client and the strings outlive the call, which copies them; `why` always ends with a NUL.
    let (said, why) = unsafe {
        let said = rd_kafka_oauthbearer_set_token(admin.inner().native_ptr(), token.as_ptr(), given.lifetime_ms,
                                                  name.as_ptr(), std::ptr::null_mut(), 0, why.as_mut_ptr(), why.len());
        (said, CStr::from_ptr(why.as_ptr()).to_string_lossy())
    };
    check(said == RDKafkaRespErr::RD_KAFKA_RESP_ERR_NO_ERROR, why)
}
