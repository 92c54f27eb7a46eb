//! See run.
use std::time::Duration;
use writ_sign::{Keys, Record, HEADER};

fn main() {
    let args: Vec<String> = std::env::args().collect();
    let headers = [(HEADER, Some(args[2].as_bytes()))];
    let record = Record { topic: "shop.orders", key: None, value: Some(b"v"), headers: &headers };
    for file in &args[3..] {
        let keys = Keys::new([&args[1]]).timeout(Duration::from_secs(60));
        let keys = if file == "-" { Ok(keys) } else { keys.ca_file(file) };
        let signed = keys.ok().and_then(|keys| keys.verify(&record).ok());
        println!("{}", signed.as_ref().and_then(|s| s["kid"].as_str()).unwrap_or("failed"));
    }
}
