//! Two members of one group over six partitions, and what they have read.
use crate::kafka::{config, Kafka, Record};
use crate::login::Login;
use crate::steps::{check, hurt, prefixed, records, step, until, Outcome};
use rdkafka::consumer::{BaseConsumer, CommitMode, Consumer};
use rdkafka::{Message, Offset};
use serde_json::json;
use std::collections::{HashMap, HashSet};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

const PARTITIONS: i32 = 6;

const CLASSIC: Words = &[("session.timeout.ms", "6000"), ("heartbeat.interval.ms", "1000")];
const NEW: Words = &[("group.protocol", "consumer")];

type Words = &'static [(&'static str, &'static str)];
type Seen = Arc<Mutex<HashMap<Vec<u8>, HashSet<(i32, i64)>>>>;

/// A consumer in a thread of its own; commits as it goes.
struct Member {
    mine: Arc<Mutex<Vec<i32>>>,
    ended: Arc<AtomicBool>,
    thread: JoinHandle<()>,
}

impl Member {
    fn new(topic: &str, group: &str, seen: Seen, protocol: Words) -> Outcome<Member> {
        let words = [("group.id", group), ("auto.offset.reset", "earliest"), ("enable.auto.commit", "false")];
        let consumer: BaseConsumer<Login> = config(&[&words[..], protocol].concat()).create_with_context(Login)?;
        consumer.subscribe(&[topic])?;
        let (mine, ended) = (Arc::new(Mutex::new(Vec::new())), Arc::new(AtomicBool::new(false)));
        let (own, end) = (mine.clone(), ended.clone());
        let thread = std::thread::spawn(move || {
            while !end.load(Ordering::Relaxed) {
                match consumer.poll(Duration::from_millis(100)) {
                    Some(Ok(m)) => {
                        let value = m.payload().unwrap_or_default().to_vec();
                        seen.lock().unwrap().entry(value).or_default().insert((m.partition(), m.offset()));
                        if let Err(e) = consumer.commit_message(&m, CommitMode::Async) {
                            eprintln!("commit: {e}"); // a rebalance: the next commit tells it again
                        }
                    }
                    Some(Err(e)) => eprintln!("poll: {e}"),
                    None => {}
                }
                if let Ok(assigned) = consumer.assignment() {
                    *own.lock().unwrap() = assigned.elements().iter().map(|e| e.partition()).collect();
                }
            }
        });
        Ok(Member { mine, ended, thread })
    }

    fn partitions(&self) -> Vec<i32> {
        self.mine.lock().unwrap().clone()
    }

    fn close(self) {
        self.ended.store(true, Ordering::Relaxed);
        let _ = self.thread.join();
    }
}

struct Group<'a> {
    kafka: &'a Kafka,
    topic: String,
    id: String,
    protocol: Words,
    members: Vec<Member>,
    seen: Seen,
    sent: usize,
}

impl Group<'_> {
    fn has(&self, members: usize) -> Outcome<()> {
        check(self.members.len() == members, format!("{} members joined, not {members}", self.members.len()))
    }

    fn shared_out(&self, what: &str) -> Outcome<()> {
        until(what, || {
            let shares: Vec<Vec<i32>> = self.members.iter().map(Member::partitions).collect();
            let mut all: Vec<i32> = shares.concat();
            all.sort();
            Ok(shares.iter().all(|s| !s.is_empty()) && all == (0..PARTITIONS).collect::<Vec<_>>())
        })
    }

    fn add(&mut self, what: &str) -> Outcome<f32> {
        let began = Instant::now();
        self.members.push(Member::new(&self.topic, &self.id, self.seen.clone(), self.protocol)?);
        self.shared_out(what)?;
        Ok(began.elapsed().as_secs_f32())
    }

    fn send(&mut self) -> Outcome<()> {
        for p in 0..PARTITIONS {
            let share: Vec<Record> = (self.sent..self.sent + records())
                .filter(|i| i % PARTITIONS as usize == p as usize)
                .map(|i| Record { value: i.to_string().into_bytes(), ..Record::default() })
                .collect();
            self.kafka.produce(&self.topic, p, &share, &[("enable.idempotence", "true"), ("linger.ms", "5")])?;
        }
        self.sent += records();
        Ok(())
    }

    fn all_read(&self) -> Outcome<()> {
        until(&format!("all {} records are read", self.sent), || Ok(self.seen.lock().unwrap().len() >= self.sent))
    }

    fn join(&mut self) -> Outcome<String> {
        self.kafka.create(&self.topic, PARTITIONS, &[("min.insync.replicas", "2")])?;
        let took = self.add("the first member has all partitions")?;
        Ok(format!("all {PARTITIONS} partitions after {took:.1} s"))
    }

    fn rebalance(&mut self) -> Outcome<String> {
        self.has(1)?;
        let took = self.add("two members share the partitions")?;
        let shares: Vec<usize> = self.members.iter().map(|m| m.partitions().len()).collect();
        Ok(format!("{} and {} partitions after {took:.1} s", shares[0], shares[1]))
    }

    fn consume(&mut self) -> Outcome<String> {
        self.has(2)?;
        self.send()?;
        self.all_read()?;
        Ok(format!("{} records read by two members", records()))
    }

    fn node_killed(&mut self) -> Outcome<String> {
        self.has(2)?;
        let node = hurt(&["kill", &self.id])?;
        let began = Instant::now();
        self.send()?;
        let sending = began.elapsed().as_secs_f32();
        self.all_read()?;
        self.shared_out("two members share the partitions again")?;
        let whole = began.elapsed().as_secs_f32();
        hurt(&["start"])?;
        let twice = self.seen.lock().unwrap().values().map(HashSet::len).sum::<usize>() - self.sent;
        Ok(format!("node {node}, the coordinator, killed: {} more sent within {sending:.1} s, all read within \
                    {whole:.1} s, {twice} stored twice", records()))
    }

    fn leave(&mut self) -> Outcome<String> {
        self.has(2)?;
        let began = Instant::now();
        self.members.pop().expect("two members").close();
        self.shared_out("the other has all partitions")?;
        Ok(format!("all {PARTITIONS} partitions again after {:.1} s", began.elapsed().as_secs_f32()))
    }

    fn commits(&mut self) -> Outcome<String> {
        self.has(1)?;
        let ends = (0..PARTITIONS)
            .map(|p| Ok(Offset::Offset(self.kafka.end(&self.topic, p)?)))
            .collect::<Outcome<Vec<Offset>>>()?;
        until(&format!("the committed offsets are the ends {ends:?}"), || {
            Ok(self.kafka.committed(&self.id, &self.topic, PARTITIONS)? == ends)
        })?;
        Ok("every partition is committed up to its end".into())
    }

    fn administer(&mut self) -> Outcome<String> {
        self.has(1)?;
        let (state, members) = self.kafka.group(&self.id)?.ok_or("the group is not listed")?;
        check(members == 1, format!("one member is described, not {members}"))?;
        self.members.pop().expect("one member").close();
        until("no member is left", || Ok(self.kafka.group(&self.id)?.is_some_and(|(_, n)| n == 0)))?;
        self.kafka.delete_group(&self.id)?;
        until("the group is deleted", || Ok(self.kafka.group(&self.id)?.is_none()))?;
        Ok(format!("listed, described ({state}), deleted"))
    }
}

pub fn play(kafka: &Kafka) {
    let (topic, id) = (prefixed("group"), prefixed("readers"));
    let mut g = Group { kafka, topic, id, protocol: CLASSIC, members: Vec::new(), seen: Seen::default(), sent: 0 };
    step("group-join", json!({}), || g.join());
    step("group-rebalance", json!({}), || g.rebalance());
    step("group-consume", json!({}), || g.consume());
    step("group-node-killed", json!({}), || g.node_killed());
    step("group-leave", json!({}), || g.leave());
    step("group-commits", json!({}), || g.commits());
    step("admin-groups", json!({}), || g.administer());
    g.members.into_iter().for_each(Member::close);
    let (topic, id) = (prefixed("new-group"), prefixed("new-readers"));
    let mut g = Group { kafka, topic, id, protocol: NEW, members: Vec::new(), seen: Seen::default(), sent: 0 };
    step("new-protocol", json!({}), || {
        Ok([g.join()?, g.rebalance()?, g.consume()?, g.node_killed()?, g.leave()?, g.commits()?].join("; "))
    });
    g.members.into_iter().for_each(Member::close);
}
