//! The client's words for each act.
use crate::login::{give_token, Login};
use crate::steps::{check, var, Outcome, PATIENCE};
use rdkafka::admin::{AdminClient, AdminOptions, AlterConfig, NewTopic, ResourceSpecifier, TopicReplication};
use rdkafka::consumer::{BaseConsumer, Consumer};
use rdkafka::error::KafkaError;
use rdkafka::message::{BorrowedHeaders, Header, Headers, Message, OwnedHeaders};
use rdkafka::producer::{FutureProducer, FutureRecord, Producer};
use rdkafka::{ClientConfig, Offset, TopicPartitionList};
use std::future::Future;
use std::time::{Duration, Instant};

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Record {
    pub key: Option<Vec<u8>>,
    pub value: Vec<u8>,
    pub headers: Vec<(String, Vec<u8>)>,
    pub time_ms: Option<i64>,
}

pub struct Kafka {
    runtime: tokio::runtime::Runtime,
    admin: AdminClient<Login>,
}

pub fn config(words: &[(&str, &str)]) -> ClientConfig {
    let mut config = ClientConfig::new();
    let file = std::fs::read_to_string(var("KCAT_CONFIG")).unwrap_or_default(); // how to log in (doors.py)
    for (name, value) in file.lines().filter_map(|line| line.split_once('=')) {
        config.set(name, value);
    }
    config.set("bootstrap.servers", var("CLIENTS_BOOTSTRAP"));
    for (name, value) in words {
        config.set(*name, *value);
    }
    config
}

fn reader(group: &str) -> Outcome<BaseConsumer<Login>> {
    let words = [("group.id", group), ("enable.auto.commit", "false")];
    let consumer: BaseConsumer<Login> = config(&words).create_with_context(Login)?;
    consumer.poll(Duration::ZERO); // only a poll asks the context for a token
    Ok(consumer)
}

fn headers_of(headers: &BorrowedHeaders) -> Vec<(String, Vec<u8>)> {
    headers.iter().map(|h| (h.key.to_string(), h.value.unwrap_or_default().to_vec())).collect()
}

impl Kafka {
    pub fn new() -> Outcome<Kafka> {
        let admin = config(&[]).create_with_context(Login)?;
        give_token(&admin)?;
        Ok(Kafka { runtime: tokio::runtime::Runtime::new()?, admin })
    }

    fn wait<T>(&self, future: impl Future<Output = T>) -> T {
        self.runtime.block_on(future)
    }

    pub fn create(&self, topic: &str, partitions: i32, words: &[(&str, &str)]) -> Outcome<()> {
        let mut wanted = NewTopic::new(topic, partitions, TopicReplication::Fixed(3));
        for (name, value) in words {
            wanted = wanted.set(name, value);
        }
        for said in self.wait(self.admin.create_topics([&wanted], &AdminOptions::new()))? {
            said.map_err(|(topic, code)| format!("{topic}: {code}"))?;
        }
        Ok(())
    }

    pub fn topics(&self) -> Outcome<Vec<String>> {
        let found = self.admin.inner().fetch_metadata(None, PATIENCE)?;
        Ok(found.topics().iter().map(|t| t.name().to_string()).collect())
    }

    pub fn partitions(&self, topic: &str) -> Outcome<usize> {
        let found = self.admin.inner().fetch_metadata(Some(topic), PATIENCE)?;
        Ok(found.topics()[0].partitions().len())
    }

    pub fn config_of(&self, topic: &str, name: &str) -> Outcome<Option<String>> {
        let wanted = [ResourceSpecifier::Topic(topic)];
        let mut found = self.wait(self.admin.describe_configs(&wanted, &AdminOptions::new()))?;
        let found = found.remove(0).map_err(|code| code.to_string())?;
        Ok(found.get(name).and_then(|entry| entry.value.clone()))
    }

    pub fn alter(&self, topic: &str, name: &str, value: &str) -> Outcome<()> {
        let wanted = AlterConfig::new(ResourceSpecifier::Topic(topic)).set(name, value);
        for said in self.wait(self.admin.alter_configs([&wanted], &AdminOptions::new()))? {
            said.map_err(|(_, code)| code.to_string())?;
        }
        Ok(())
    }

    pub fn delete(&self, topic: &str) -> Outcome<()> {
        for said in self.wait(self.admin.delete_topics(&[topic], &AdminOptions::new()))? {
            said.map_err(|(topic, code)| format!("{topic}: {code}"))?;
        }
        Ok(())
    }

    /// Sends all, and waits for each: what the client says of it.
    pub fn outcomes(
        &self, topic: &str, partition: i32, records: &[Record], words: &[(&str, &str)],
    ) -> Outcome<Vec<Result<(), KafkaError>>> {
        let producer: FutureProducer<Login> = config(words).create_with_context(Login)?;
        let mut sent = Vec::new();
        for record in records {
            let mut one: FutureRecord<[u8], [u8]> = FutureRecord::to(topic).partition(partition).payload(&record.value);
            one.key = record.key.as_deref();
            one.timestamp = record.time_ms;
            if !record.headers.is_empty() {
                let headers = record.headers.iter().fold(OwnedHeaders::new(), |all, (key, value)| {
                    all.insert(Header { key, value: Some(value) })
                });
                one = one.headers(headers);
            }
            sent.push(producer.send_result(one).map_err(|(e, _)| e)?);
        }
        let mut said = Vec::new();
        for future in sent {
            said.push(self.wait(future)?.map(|_| ()).map_err(|(e, _)| e));
        }
        producer.flush(PATIENCE)?;
        Ok(said)
    }

    /// Sends the values of each line of the input with one producer.
    pub fn relay(&self, topic: &str) -> Outcome<()> {
        let mut words = Vec::new();
        if var("CLIENTS_DEFAULTS").is_empty() {
            words.extend([("enable.idempotence", "true"), ("batch.num.messages", "1")]);
        }
        let producer: FutureProducer<Login> = config(&words).create_with_context(Login)?;
        for line in std::io::stdin().lines() {
            let mut sent = Vec::new();
            for value in line?.split(' ') {
                let one: FutureRecord<str, str> = FutureRecord::to(topic).payload(value);
                sent.push(producer.send_result(one).map_err(|(e, _)| e)?);
            }
            let mut outcomes = String::from("relayed");
            for future in sent {
                outcomes += if self.wait(future)?.is_ok() { " stored" } else { " failed" };
            }
            println!("{outcomes}");
        }
        Ok(())
    }

    pub fn produce(&self, topic: &str, partition: i32, records: &[Record], words: &[(&str, &str)]) -> Outcome<()> {
        for said in self.outcomes(topic, partition, records, words)? {
            said?;
        }
        Ok(())
    }

    pub fn end(&self, topic: &str, partition: i32) -> Outcome<i64> {
        Ok(self.admin.inner().fetch_watermarks(topic, partition, PATIENCE)?.1)
    }

    /// So many records from an offset on.
    pub fn read(&self, topic: &str, partition: i32, offset: i64, count: usize) -> Outcome<Vec<Record>> {
        let (consumer, mut got) = (reader("none")?, Vec::new());
        let mut place = TopicPartitionList::new();
        place.add_partition_offset(topic, partition, Offset::Offset(offset))?;
        consumer.assign(&place)?;
        let end = Instant::now() + Duration::from_secs(15);
        while got.len() < count {
            check(Instant::now() < end, format!("{} of {count} records came within 15 s", got.len()))?;
            if let Some(message) = consumer.poll(Duration::from_millis(500)) {
                let message = message?;
                got.push(Record {
                    key: message.key().map(|k| k.to_vec()),
                    value: message.payload().unwrap_or_default().to_vec(),
                    headers: message.headers().map(headers_of).unwrap_or_default(),
                    time_ms: message.timestamp().to_millis(),
                });
            }
        }
        Ok(got)
    }

    pub fn by_time(&self, topic: &str, partition: i32, time_ms: i64) -> Outcome<Offset> {
        let mut wanted = TopicPartitionList::new();
        wanted.add_partition_offset(topic, partition, Offset::Offset(time_ms))?;
        let found = reader("none")?.offsets_for_times(wanted, PATIENCE)?;
        Ok(found.elements()[0].offset())
    }

    /// (state, members) of a group, or nothing.
    pub fn group(&self, id: &str) -> Outcome<Option<(String, usize)>> {
        let found = self.admin.inner().fetch_group_list(None, PATIENCE)?;
        let group = found.groups().iter().find(|g| g.name() == id);
        Ok(group.map(|g| (g.state().to_string(), g.members().len())))
    }

    pub fn committed(&self, id: &str, topic: &str, partitions: i32) -> Outcome<Vec<Offset>> {
        let mut wanted = TopicPartitionList::new();
        wanted.add_partition_range(topic, 0, partitions - 1);
        let found = reader(id)?.committed_offsets(wanted, PATIENCE)?;
        Ok((0..partitions).map(|p| found.find_partition(topic, p).map_or(Offset::Invalid, |e| e.offset())).collect())
    }

    pub fn delete_group(&self, id: &str) -> Outcome<()> {
        for said in self.wait(self.admin.delete_groups(&[id], &AdminOptions::new()))? {
            said.map_err(|(group, code)| format!("{group}: {code}"))?;
        }
        Ok(())
    }
}
