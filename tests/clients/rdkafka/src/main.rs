//! rdkafka (Rust): each step as an application does it with this client (../../README.md).
mod group;
mod kafka;
mod login;
mod steps;
mod transactions;
#[path = "../../../../governance/clients/rust/writ_sign.rs"]
mod writ_sign;

use base64::{engine::general_purpose::URL_SAFE_NO_PAD, Engine};
use kafka::{Kafka, Record};
use rdkafka::Offset;
use serde_json::json;
use std::time::SystemTime;
use steps::{check, prefixed, records, skip, step, until, var, Outcome};
use writ_sign::Signer;

fn numbered(count: usize) -> Vec<Record> {
    (0..count).map(|i| Record { value: i.to_string().into_bytes(), ..Record::default() }).collect()
}

fn record(i: usize) -> Record {
    Record {
        key: (i % 7 != 0).then(|| format!("key-{i}").into_bytes()),
        value: format!("value {i} ").repeat(i % 20 + 1).into_bytes(),
        headers: if i % 2 == 0 { vec![] } else { vec![("n".into(), i.to_string().into_bytes()), ("empty".into(), vec![])] },
        time_ms: None,
    }
}

/// One record; or what an application is told of why it is not let in.
fn enter(kafka: &Kafka) -> Outcome<String> {
    let order = Record { value: br#"{"id": "o-1", "total": 1}"#.to_vec(), ..Record::default() };
    kafka.produce(&var("CLIENTS_ENTER_TOPIC"), 0, &[order], &[]).map_err(|e| match &*login::LAST_ERROR.lock().unwrap() {
        told if told.is_empty() => e.to_string(),
        told => format!("{told} | {e}"),
    })?;
    Ok(String::new())
}

fn admin_topics(kafka: &Kafka) -> Outcome<String> {
    let topic = prefixed("admin");
    kafka.create(&topic, 3, &[("retention.ms", "3600000")])?;
    until("the new topic is listed", || Ok(kafka.topics()?.contains(&topic)))?;
    check(kafka.partitions(&topic)? == 3, "it has three partitions")?;
    check(kafka.config_of(&topic, "retention.ms")?.as_deref() == Some("3600000"), "it was created with its retention")?;
    kafka.alter(&topic, "retention.ms", "7200000")?;
    until("the retention is altered", || Ok(kafka.config_of(&topic, "retention.ms")?.as_deref() == Some("7200000")))?;
    kafka.delete(&topic)?;
    until("the topic is deleted", || Ok(!kafka.topics()?.contains(&topic)))?;
    Ok("created, listed, described, retention altered, deleted".into())
}

/// Sends to a new topic, and reads the same back, each record once.
fn round_trip(kafka: &Kafka, topic: &str, sent: Vec<Record>, words: &[(&str, &str)]) -> Outcome<usize> {
    kafka.create(topic, 1, &[])?;
    kafka.produce(topic, 0, &sent, words)?;
    let got: Vec<Record> = kafka.read(topic, 0, 0, sent.len())?.into_iter().map(|r| Record { time_ms: None, ..r }).collect();
    check(got == sent, "what was read is what was sent")?;
    check(kafka.end(topic, 0)? == sent.len() as i64, "each is there once")?;
    Ok(sent.len())
}

fn codec(kafka: &Kafka, topic: &str, codec: &str) -> Outcome<String> {
    let sent = (0..records()).map(record).collect();
    let n = round_trip(kafka, topic, sent, &[("compression.codec", codec), ("linger.ms", "50")])?;
    Ok(format!("{n} records"))
}

fn idempotent(kafka: &Kafka, topic: &str) -> Outcome<String> {
    let words = [("enable.idempotence", "true"), ("linger.ms", "1"), ("batch.num.messages", "20")];
    let n = round_trip(kafka, topic, numbered(records() * 5), &words)?;
    Ok(format!("{n} records, each once and in order"))
}

fn seek_time(kafka: &Kafka) -> Outcome<String> {
    let topic = prefixed("time");
    let start = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH)?.as_millis() as i64 - 600_000;
    let mut sent = numbered(100);
    for (i, r) in sent.iter_mut().enumerate() {
        r.time_ms = Some(start + i as i64 * 1000);
    }
    kafka.create(&topic, 1, &[])?;
    kafka.produce(&topic, 0, &sent, &[])?;
    let found = kafka.by_time(&topic, 0, start + 41_500)?;
    check(found == Offset::Offset(42), format!("offset 42 is the first after the time, not {found:?}"))?;
    check(kafka.read(&topic, 0, 42, 1)?[0] == sent[42], "the record there has that time")?;
    Ok("offset 42 of 100 found and read".into())
}

fn order(i: usize, total: i64) -> Record {
    let value = json!({"id": format!("o-{i}"), "total": total}).to_string().into_bytes();
    Record { key: Some(b"k".to_vec()), value, ..Record::default() }
}

fn bound<'a>(topic: &'a str, r: &'a Record) -> writ_sign::Record<'a> {
    writ_sign::Record { topic, key: r.key.as_deref(), value: Some(&r.value), headers: &[] }
}

fn signed(kafka: &Kafka) -> Outcome<String> {
    let topic = var("CLIENTS_SIGNED_TOPIC");
    let signer = Signer::from_file(&var("CLIENTS_KEY_FILE"))?;
    let public = URL_SAFE_NO_PAD.decode(var("CLIENTS_PUBLIC_KEY"))?;
    let mut sent: Vec<Record> = (0..20).map(|i| order(i, i as i64)).collect();
    for r in &mut sent {
        let signature = signer.sign(&bound(&topic, r), &[])?;
        r.headers = vec![(writ_sign::HEADER.into(), signature.into_bytes())];
    }
    let before = kafka.end(&topic, 0)?;
    kafka.produce(&topic, 0, &sent, &[("enable.idempotence", "true")])?;
    for (got, sent) in kafka.read(&topic, 0, before, sent.len())?.iter().zip(&sent) {
        check(got.value == sent.value && got.headers == sent.headers, "what was read is what was sent")?;
        writ_sign::verify(&got.headers[0].1, &bound(&topic, got), |_, _| Some(public.clone()))?;
    }
    let unsigned = kafka.outcomes(&topic, 0, &[order(1, 1)], &[])?.remove(0).err().ok_or("an unsigned record is accepted")?;
    Ok(format!("{} accepted and verified; unsigned: {unsigned}", sent.len()))
}

fn orders(kafka: &Kafka, topic: &str, totals: &[i64]) -> Outcome<Vec<Option<String>>> {
    let sent: Vec<Record> = totals.iter().enumerate().map(|(i, total)| order(i, *total)).collect();
    let said = kafka.outcomes(topic, 0, &sent, &[("linger.ms", "500")])?;
    Ok(said.into_iter().map(|one| one.err().map(|e| e.to_string())).collect())
}

fn refusal(kafka: &Kafka) -> Outcome<String> {
    let topic = var("CLIENTS_PLAIN_TOPIC");
    let said = orders(kafka, &topic, &[1, -5, 3])?;
    let bad = said[1].as_deref().ok_or("the order with a negative total is accepted")?;
    let again = orders(kafka, &topic, &[1, 3])?;
    check(again.iter().all(Option::is_none), format!("the good ones are accepted alone: {again:?}"))?;
    Ok(format!("bad record: {bad}; others of its batch: {}", said[0].as_deref().unwrap_or("accepted")))
}

fn quarantine(kafka: &Kafka) -> Outcome<String> {
    let topic = var("CLIENTS_SPLIT_TOPIC");
    let begin = kafka.end(&topic, 0)?;
    for totals in [&[1, -5, 3][..], &[-1], &[5, -1], &[7]] {
        let said = orders(kafka, &topic, totals)?;
        check(said.iter().all(Option::is_none), format!("the producer hears of no error: {said:?}"))?;
    }
    for (from, total) in [(0, 1), (1, 3), (3, 5), (5, 7)] {
        let got: serde_json::Value = serde_json::from_slice(&kafka.read(&topic, 0, begin + from, 1)?[0].value)?;
        check(got["total"] == total, format!("from {from} on: {got}"))?;
    }
    Ok("no error for the producer; consumers read the good records, also from an empty offset on".into())
}

fn gaps(kafka: &Kafka) -> Outcome<String> {
    let mut got = Vec::new();
    for item in var("CLIENTS_GAPS").split(' ') {
        let words: Vec<&str> = item.split(':').collect();
        let records = kafka.read(words[0], 0, words[1].parse()?, words[2].parse()?)?;
        got.push(String::from_utf8(records.into_iter().flat_map(|r| r.value).collect())?);
    }
    Ok(got.join(","))
}

fn main() -> Outcome<()> {
    let kafka = Kafka::new()?;
    if var("CLIENTS_STEPS") == "enter" {
        step("enter", json!({}), || enter(&kafka));
        return Ok(());
    }
    if var("CLIENTS_STEPS") == "relay" {
        return kafka.relay(&var("CLIENTS_RELAY_TOPIC"));
    }
    if var("CLIENTS_GAPS").is_empty() {
        skip("gaps", "no contracts here");
    } else {
        step("gaps", json!({}), || gaps(&kafka));
    }
    step("admin-topics", json!({}), || admin_topics(&kafka));
    for name in ["none", "gzip", "snappy", "lz4", "zstd"] {
        let topic = prefixed(&format!("codec-{name}"));
        step(&format!("codec-{name}"), json!({"topic": topic, "codec": name}), || codec(&kafka, &topic, name));
    }
    let topic = prefixed("idempotent");
    step("idempotent", json!({"topic": topic}), || idempotent(&kafka, &topic));
    step("seek-time", json!({}), || seek_time(&kafka));
    if var("CLIENTS_PLAIN_TOPIC").is_empty() {
        skip("signed", "no contracts here");
        skip("refusal", "no contracts here");
        skip("quarantine", "no contracts here");
    } else {
        step("signed", json!({}), || signed(&kafka));
        step("refusal", json!({}), || refusal(&kafka));
        step("quarantine", json!({}), || quarantine(&kafka));
    }
    step("transactions", json!({}), || transactions::play(&kafka));
    group::play(&kafka);
    Ok(())
}
