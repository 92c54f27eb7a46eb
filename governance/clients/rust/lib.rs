//! Signs and verifies Kafka records for Writ (docs/reference/signatures.md).
//!
//! ```no_run
//! # fn main() -> Result<(), Box<dyn std::error::Error>> {
//! use writ_sign::{refusal, Keys, Record, Signer};
//!
//! let signer = Signer::from_file("shop.key")?; // made by `writ key new --out`
//! let mut record = Record { topic: "shop.orders", value: Some(b"{}"), ..Record::default() };
//! let signature = signer.sign(&record, &[])?; // right before sending, into the header writ_sign::HEADER
//!
//! let keys = Keys::new(["http://broker-1:9192"]);
//! let headers = [(writ_sign::HEADER, Some(signature.as_bytes()))];
//! record.headers = &headers;
//! println!("{}", keys.verify(&record)?["kid"]); // who wrote it, whatever brokers did with it
//!
//! println!("{}", refusal(87, "", 1).action); // what to do about a refused record
//! # Ok(())
//! # }
//! ```
mod keys;
mod refusal;
mod writ_sign;

pub use keys::{Keys, NotVerified};
pub use refusal::{refusal, Action, Refusal};
pub use writ_sign::{verify, Record, Refused, Signer, GROUP_MAX, HEADER};
