//! Transactions that are committed, aborted and fenced (../../README.md).
use crate::kafka::{config, Kafka, Record};
use crate::login::Login;
use crate::steps::{check, prefixed, until, Outcome, PATIENCE};
use rdkafka::consumer::{BaseConsumer, Consumer};
use rdkafka::producer::{FutureProducer, FutureRecord, Producer};
use rdkafka::Offset;
use std::time::Duration;

fn transactor() -> Outcome<FutureProducer<Login>> {
    let id = prefixed("txn-writer");
    let producer: FutureProducer<Login> = config(&[("transactional.id", &id)]).create_with_context(Login)?;
    producer.init_transactions(PATIENCE)?;
    Ok(producer)
}

fn begin(producer: &FutureProducer<Login>, topic: &str, values: &[&str]) -> Outcome<()> {
    producer.begin_transaction()?;
    for value in values {
        producer.send_result(FutureRecord::<str, str>::to(topic).payload(value)).map_err(|(e, _)| e)?;
    }
    Ok(producer.flush(PATIENCE)?)
}

/// The offset behind the member's next record becomes part of the transaction.
fn take(producer: &FutureProducer<Login>, member: &BaseConsumer<Login>) -> Outcome<()> {
    until("a record is read", || Ok(member.poll(Duration::from_millis(100)).transpose()?.is_some()))?;
    let who = member.group_metadata().ok_or("it is in no group")?;
    Ok(producer.send_offsets_to_transaction(&member.position()?, &who, PATIENCE)?)
}

pub fn play(kafka: &Kafka) -> Outcome<String> {
    let (source, topic, group) = (prefixed("txn-in"), prefixed("txn-out"), prefixed("txn-readers"));
    kafka.create(&source, 1, &[])?;
    kafka.create(&topic, 1, &[])?;
    kafka.produce(&source, 0, &[Record::default(), Record::default()], &[])?;
    let words = [("group.id", &*group), ("auto.offset.reset", "earliest"), ("enable.auto.commit", "false")];
    let member: BaseConsumer<Login> = config(&words).create_with_context(Login)?;
    member.subscribe(&[&source])?;
    let first = transactor()?;
    begin(&first, &topic, &["a", "b"])?;
    take(&first, &member)?;
    first.commit_transaction(PATIENCE)?;
    begin(&first, &topic, &["aborted"])?;
    take(&first, &member)?;
    first.abort_transaction(PATIENCE)?;
    begin(&first, &topic, &["fenced"])?;
    let second = transactor()?;
    let said = first.commit_transaction(PATIENCE).err().ok_or("the first producer is not fenced")?;
    begin(&second, &topic, &["c"])?;
    second.commit_transaction(PATIENCE)?;
    let got: Vec<u8> = kafka.read(&topic, 0, 0, 3)?.into_iter().flat_map(|r| r.value).collect(); // read_committed
    check(got == b"abc", format!("read: {}", String::from_utf8_lossy(&got)))?;
    check(kafka.committed(&group, &source, 1)? == [Offset::Offset(1)], "the group's offset is the committed one")?;
    Ok(said.to_string())
}
