/* The relational schema of the catalogue: the documentation of its model. One SQLite database in
 * memory, the same rows on every node. In each table `rev` is the catalogue version that wrote the
 * row last: facts name the rev they expect, and because versions never repeat, a row that was
 * deleted and made again never passes for the old one. Documents are the canonical JSON of
 * document_write.
 *
 * rows.c has the same tables as descriptors (checked against this text by a test). */
#ifndef CATALOGUE_SCHEMA_SQL_H
#define CATALOGUE_SCHEMA_SQL_H

#define CATALOGUE_SCHEMA_VERSION 2

#define CATALOGUE_SCHEMA_SQL                                                                                                                                                                \
    /* Where this state stands in Raft's log, and the head of the audit chain. One row; the only                                                                                            \
     * one outside the digest. digest is set when a snapshot is taken and compared at restore. */                                                                                           \
    "CREATE TABLE head(one INTEGER PRIMARY KEY CHECK(one=1), schema INTEGER NOT NULL,"                                                                                                      \
    " version INTEGER NOT NULL, applied INTEGER NOT NULL, audit_seq INTEGER NOT NULL,"                                                                                                      \
    " audit_hash BLOB NOT NULL, digest BLOB NOT NULL) STRICT;" /* Single values: cluster_id (text                                                                                           \
                                                                * in content), governance_off,                                                                                              \
                                                                * next_producer_id,                                                                                                         \
                                                                * next_schema_id, ca_cert and                                                                                               \
                                                                * ca_key (PEM in content). Of two                                                                                           \
                                                                * only the rev counts: policies                                                                                             \
                                                                * moves with every change of any                                                                                            \
                                                                * policy, documents with every one                                                                                          \
                                                                * of what documents say. */                                                                                                 \
    "CREATE TABLE meta(name TEXT NOT NULL, rev INTEGER NOT NULL, number INTEGER NOT NULL,"                                                                                                  \
    " content TEXT NOT NULL, PRIMARY KEY(name)) STRICT, WITHOUT ROWID;" /* Who answers for                                                                                                  \
                                                                           something. */                                                                                                    \
    "CREATE TABLE team(name TEXT NOT NULL, rev INTEGER NOT NULL, updated_ms INTEGER NOT NULL,"                                                                                              \
    " document TEXT NOT NULL, PRIMARY KEY(name)) STRICT, WITHOUT ROWID;" /* Rules over contracts                                                                                            \
                                                                            by topic-name prefix.                                                                                           \
                                                                          */                                                                                                                \
    "CREATE TABLE policy(name TEXT NOT NULL, rev INTEGER NOT NULL, updated_ms INTEGER NOT NULL,"                                                                                            \
    " document TEXT NOT NULL, PRIMARY KEY(name)) STRICT, WITHOUT ROWID;" /* An application that                                                                                             \
                                                                            writes. Its document                                                                                            \
                                                                            here has no keys: */                                                                                            \
    "CREATE TABLE producer(name TEXT NOT NULL, rev INTEGER NOT NULL, updated_ms INTEGER NOT NULL,"                                                                                          \
    " team TEXT NOT NULL, document TEXT NOT NULL, PRIMARY KEY(name)) STRICT, WITHOUT ROWID;" /* they                                                                                        \
                                                                                              * are                                                                                         \
                                                                                              * rows,                                                                                       \
                                                                                              * one                                                                                         \
                                                                                              * per                                                                                         \
                                                                                              * key                                                                                         \
                                                                                              * id                                                                                          \
                                                                                              * ever                                                                                        \
                                                                                              * given:                                                                                      \
                                                                                              * a                                                                                           \
                                                                                              * kid                                                                                         \
                                                                                              * is                                                                                          \
                                                                                              * never                                                                                       \
                                                                                              * used                                                                                        \
                                                                                              * twice,                                                                                      \
                                                                                              * so                                                                                          \
                                                                                              * a                                                                                           \
                                                                                              * key                                                                                         \
                                                                                              * outlives                                                                                    \
                                                                                              * its                                                                                         \
                                                                                              * producer                                                                                    \
                                                                                              * as                                                                                          \
                                                                                              * `retired`.                                                                                  \
                                                                                              * state:                                                                                      \
                                                                                              * 0                                                                                           \
                                                                                              * active,                                                                                     \
                                                                                              * 1                                                                                           \
                                                                                              * revoked,                                                                                    \
                                                                                              * 2                                                                                           \
                                                                                              * retired                                                                                     \
                                                                                              * (3:                                                                                         \
                                                                                              * revoked,                                                                                    \
                                                                                              * then                                                                                        \
                                                                                              * retired).                                                                                   \
                                                                                              */                                                                                            \
    "CREATE TABLE producer_key(kid TEXT NOT NULL, rev INTEGER NOT NULL, producer TEXT NOT NULL,"                                                                                            \
    " id TEXT NOT NULL, position INTEGER NOT NULL, public_key BLOB NOT NULL,"                                                                                                               \
    " state INTEGER NOT NULL, not_before_ms INTEGER NOT NULL, not_after_ms INTEGER NOT NULL,"                                                                                               \
    " revoked_at_ms INTEGER NOT NULL, reason TEXT NOT NULL, PRIMARY KEY(kid)) STRICT,"                                                                                                      \
    " WITHOUT ROWID;"                                                                                                                                                                       \
    "CREATE INDEX producer_key_producer ON producer_key(producer, position);"                                                                                                               \
    "CREATE INDEX producer_key_public ON producer_key(public_key);" /* A topic. document: the                                                                                               \
                                                                     * contract with its schema                                                                                             \
                                                                     * and examples cut out (their                                                                                          \
                                                                     * places hold null), empty                                                                                             \
                                                                     * for an ungoverned topic.                                                                                             \
                                                                     * content: BLAKE2b-256 of the                                                                                          \
                                                                     * whole document, so that                                                                                              \
                                                                     * comparing documents is                                                                                               \
                                                                     * comparing digests. schema,                                                                                           \
                                                                     * examples: rows of text.                                                                                              \
                                                                     * version: 1, 2,                                                                                                       \
                                                                     * ... of this topic id. */                                                                                             \
    "CREATE TABLE topic(name TEXT NOT NULL, rev INTEGER NOT NULL, id BLOB NOT NULL,"                                                                                                        \
    " version INTEGER NOT NULL, team TEXT NOT NULL, document TEXT NOT NULL,"                                                                                                                \
    " content BLOB NOT NULL, schema BLOB NOT NULL, examples BLOB NOT NULL,"                                                                                                                 \
    " schema_id INTEGER NOT NULL, created_ms INTEGER NOT NULL, updated_ms INTEGER NOT NULL,"                                                                                                \
    " PRIMARY KEY(name)) STRICT, WITHOUT ROWID;" /* The contracts a topic has had, the present one                                                                                          \
                                                  * included, newest CATALOGUE_HISTORY_MAX of                                                                                               \
                                                  * them. A text that no row here names is deleted                                                                                          \
                                                  * by the entry that took the last one. */                                                                                                 \
    "CREATE TABLE topic_history(topic BLOB NOT NULL, version INTEGER NOT NULL,"                                                                                                             \
    " rev INTEGER NOT NULL, document TEXT NOT NULL, schema BLOB NOT NULL, examples BLOB NOT NULL,"                                                                                          \
    " schema_id INTEGER NOT NULL, principal TEXT NOT NULL, time_ms INTEGER NOT NULL,"                                                                                                       \
    " PRIMARY KEY(topic, version)) STRICT, WITHOUT ROWID;" /* Deleted topics, so that a client is                                                                                           \
                                                              told topic.deleted: newest                                                                                                    \
                                                              CATALOGUE_TOMBSTONES_MAX. */                                                                                                  \
    "CREATE TABLE topic_deleted(id BLOB NOT NULL, rev INTEGER NOT NULL, name TEXT NOT NULL,"                                                                                                \
    " version INTEGER NOT NULL, principal TEXT NOT NULL, time_ms INTEGER NOT NULL,"                                                                                                         \
    " PRIMARY KEY(id)) STRICT, WITHOUT ROWID;" /* Topic names with '.' written as '_': two names                                                                                            \
                                                * that differ only there would collide in Kafka's                                                                                           \
                                                * metric names, so the second is refused. */                                                                                                \
    "CREATE TABLE topic_claim(claim TEXT NOT NULL, rev INTEGER NOT NULL, name TEXT NOT NULL,"                                                                                               \
    " PRIMARY KEY(claim)) STRICT, WITHOUT ROWID;" /* Placement (view.h says what each means).                                                                                               \
                                                   * replicas, isr, elr and target: node ids, 4                                                                                             \
                                                   * bytes each, big-endian; adding: how many at                                                                                            \
                                                   * the end of replicas came with the                                                                                                      \
                                                   * reassignment. Made and deleted with its                                                                                                \
                                                   * topic; what changes in between is guarded by                                                                                           \
                                                   * its own rev, and leaves the topic's rev and                                                                                            \
                                                   * version alone. */                                                                                                                      \
    "CREATE TABLE partition(topic BLOB NOT NULL, number INTEGER NOT NULL, rev INTEGER NOT NULL,"                                                                                            \
    " leader INTEGER NOT NULL, leader_epoch INTEGER NOT NULL, partition_epoch INTEGER NOT NULL,"                                                                                            \
    " last_leader INTEGER NOT NULL, adding INTEGER NOT NULL, replicas BLOB NOT NULL,"                                                                                                       \
    " isr BLOB NOT NULL, elr BLOB NOT NULL, target BLOB NOT NULL, PRIMARY KEY(topic, number))"                                                                                              \
    " STRICT, WITHOUT ROWID;" /* Kafka settings of ungoverned topics, as they were given. Guarded                                                                                           \
                                 by topic.rev. */                                                                                                                                           \
    "CREATE TABLE config(topic BLOB NOT NULL, name TEXT NOT NULL, rev INTEGER NOT NULL,"                                                                                                    \
    " value TEXT NOT NULL, PRIMARY KEY(topic, name)) STRICT, WITHOUT ROWID;" /* Schemas and                                                                                                 \
                                                                              * examples as they                                                                                            \
                                                                              * stand in documents                                                                                          \
                                                                              * (JSON values),                                                                                              \
                                                                              * once each, by                                                                                               \
                                                                              * BLAKE2b-256.                                                                                                \
                                                                              * codec: 0 as is, 1                                                                                           \
                                                                              * zstd; size: of the                                                                                          \
                                                                              * text. */                                                                                                    \
    "CREATE TABLE text(digest BLOB NOT NULL, rev INTEGER NOT NULL, codec INTEGER NOT NULL,"                                                                                                 \
    " size INTEGER NOT NULL, content BLOB NOT NULL, PRIMARY KEY(digest)) STRICT, WITHOUT ROWID;" /* Schema ids: global, never reused; the same text in the same format has one id for ever. \
                                                                                                  * key: BLAKE2b-256 over format and text. */                                               \
    "CREATE TABLE schema_id(key BLOB NOT NULL, rev INTEGER NOT NULL, id INTEGER NOT NULL,"                                                                                                  \
    " PRIMARY KEY(key)) STRICT, WITHOUT ROWID;" /* Members of the cluster. broker_epoch rises by                                                                                            \
                                                 * one with each registration. phase: joining (has                                                                                          \
                                                 * a row, has not registered since), member, gone.                                                                                          \
                                                 * incarnation and raft_id: 64 bits, as signed.                                                                                             \
                                                 * draining, removing: 0 or 1. fenced: 0, or one                                                                                            \
                                                 * more than the times that the node has                                                                                                    \
                                                 * registered since it served. */                                                                                                           \
    "CREATE TABLE node(id INTEGER NOT NULL, rev INTEGER NOT NULL, kafka_host TEXT NOT NULL,"                                                                                                \
    " kafka_port INTEGER NOT NULL, admin_url TEXT NOT NULL, rack TEXT NOT NULL,"                                                                                                            \
    " role TEXT NOT NULL, phase TEXT NOT NULL, broker_epoch INTEGER NOT NULL,"                                                                                                              \
    " raft_id INTEGER NOT NULL, incarnation INTEGER NOT NULL, fenced INTEGER NOT NULL,"                                                                                                     \
    " draining INTEGER NOT NULL, removing INTEGER NOT NULL, peer_address TEXT NOT NULL,"                                                                                                    \
    " replica_host TEXT NOT NULL, replica_port INTEGER NOT NULL, link_key BLOB NOT NULL,"                                                                                                   \
    " PRIMARY KEY(id)) STRICT;" /* Tokens that let one node join, until they are used or expire.                                                                                            \
                                 * node: the number that it will have. The secret itself, because                                                                                           \
                                 * both sides prove it by a MAC (link/identity.h). */                                                                                                       \
    "CREATE TABLE join_token(id TEXT NOT NULL, rev INTEGER NOT NULL, secret BLOB NOT NULL,"                                                                                                 \
    " node INTEGER NOT NULL, expires_ms INTEGER NOT NULL, PRIMARY KEY(id)) STRICT, WITHOUT ROWID;" /* Requests that were answered, so that a repeated one is answered the same: newest      \
                                                                                                    * CATALOGUE_IDEMPOTENCY_MAX. request: BLAKE2b-256 over what was asked. */               \
    "CREATE TABLE idempotency(principal TEXT NOT NULL, key TEXT NOT NULL, rev INTEGER NOT NULL,"                                                                                            \
    " request BLOB NOT NULL, result BLOB NOT NULL, PRIMARY KEY(principal, key)) STRICT,"                                                                                                    \
    " WITHOUT ROWID;"                                                                                                                                                                       \
    "CREATE INDEX topic_history_schema ON topic_history(schema) WHERE length(schema)>0;"                                                                                                    \
    "CREATE INDEX topic_history_examples ON topic_history(examples) WHERE length(examples)>0;"                                                                                              \
    "CREATE INDEX idempotency_rev ON idempotency(rev);"                                                                                                                                     \
    "CREATE INDEX topic_deleted_rev ON topic_deleted(rev);"

/* The schema registry (subjects.h). Made by the first write into one of them: see TABLE_LATER. */
#define CATALOGUE_LATER_SQL                                                                        \
    /* subject: ":context:name"; without a name: what the context is set to. last: the highest     \
     * version ever given. level and mode: -1 and 0 when unset. */                                 \
    "CREATE TABLE subject(subject TEXT NOT NULL, rev INTEGER NOT NULL, last INTEGER NOT NULL,"     \
    " level INTEGER NOT NULL, mode INTEGER NOT NULL, settings TEXT NOT NULL,"                      \
    " PRIMARY KEY(subject)) STRICT, WITHOUT ROWID;" /* schema: its id in the context. since: of a  \
                                                     * contract's subject, the oldest version      \
                                                     * whose values can be read with this one. */  \
    "CREATE TABLE subject_version(subject TEXT NOT NULL, version INTEGER NOT NULL,"                \
    " rev INTEGER NOT NULL, schema INTEGER NOT NULL, since INTEGER NOT NULL,"                      \
    " deleted INTEGER NOT NULL, time_ms INTEGER NOT NULL, PRIMARY KEY(subject, version)) STRICT,"  \
    " WITHOUT ROWID;" /* What has a number. text: of table text; empty when no version has the     \
                       * schema any more: the row then keeps the number for its identity. source:  \
                       * 1 when the text stands there as a JSON value of a contract. refs: packed. \
                       */                                                                          \
    "CREATE TABLE schema(context TEXT NOT NULL, id INTEGER NOT NULL, rev INTEGER NOT NULL,"        \
    " identity BLOB NOT NULL, guid BLOB NOT NULL, format INTEGER NOT NULL, text BLOB NOT NULL,"    \
    " source INTEGER NOT NULL, refs BLOB NOT NULL, metadata TEXT NOT NULL, rules TEXT NOT NULL,"   \
    " PRIMARY KEY(context, id)) STRICT, WITHOUT ROWID;"                                            \
    "CREATE INDEX schema_text ON schema(text) WHERE length(text)>0;" /* Schemas that somebody      \
                                                                        wants for a contract's     \
                                                                        subject. */                \
    "CREATE TABLE proposal(id INTEGER NOT NULL, rev INTEGER NOT NULL, topic TEXT NOT NULL,"        \
    " is_key INTEGER NOT NULL, identity BLOB NOT NULL, format INTEGER NOT NULL,"                   \
    " text BLOB NOT NULL, refs BLOB NOT NULL, metadata TEXT NOT NULL, rules TEXT NOT NULL,"        \
    " principal TEXT NOT NULL, client TEXT NOT NULL, first_ms INTEGER NOT NULL,"                   \
    " last_ms INTEGER NOT NULL, times INTEGER NOT NULL, PRIMARY KEY(id)) STRICT;"

/* Who may do what. Made by the first write into one of them: see TABLE_NEWER.
 * document: of the kinds that came later, Grant and Quota. unchecked, here and in credential: who
 * changed it, when nobody's right to do so was looked at.
 * credential: what a password is checked against (RFC 5802). mechanism: Kafka's ScramMechanism.
 * access_token: named tokens of the admin API. sha256: of the token, which is kept nowhere. topics:
 * names that it is good for, one a line. expires_ms 0: never.
 * change: waits for a team's, or a second person's, consent. kind: see changes.h. */
#define CATALOGUE_NEWER_SQL                                                                        \
    "CREATE TABLE document(kind TEXT NOT NULL, name TEXT NOT NULL, rev INTEGER NOT NULL,"          \
    " updated_ms INTEGER NOT NULL, unchecked TEXT NOT NULL, document TEXT NOT NULL,"               \
    " PRIMARY KEY(kind, name)) STRICT, WITHOUT ROWID;"                                             \
    "CREATE TABLE credential(user TEXT NOT NULL, mechanism INTEGER NOT NULL,"                      \
    " rev INTEGER NOT NULL, iterations INTEGER NOT NULL, salt BLOB NOT NULL,"                      \
    " stored_key BLOB NOT NULL, server_key BLOB NOT NULL, updated_ms INTEGER NOT NULL,"            \
    " unchecked TEXT NOT NULL, PRIMARY KEY(user, mechanism)) STRICT, WITHOUT ROWID;"               \
    "CREATE TABLE access_token(name TEXT NOT NULL, rev INTEGER NOT NULL, sha256 BLOB NOT NULL,"    \
    " principal TEXT NOT NULL, role TEXT NOT NULL, topics TEXT NOT NULL,"                          \
    " created_ms INTEGER NOT NULL, expires_ms INTEGER NOT NULL, created_by TEXT NOT NULL,"         \
    " PRIMARY KEY(name)) STRICT, WITHOUT ROWID;"                                                   \
    "CREATE TABLE change(id INTEGER NOT NULL, rev INTEGER NOT NULL, kind TEXT NOT NULL,"           \
    " principal TEXT NOT NULL, team TEXT NOT NULL, created_ms INTEGER NOT NULL,"                   \
    " expires_ms INTEGER NOT NULL, request BLOB NOT NULL, summary TEXT NOT NULL,"                  \
    " PRIMARY KEY(id)) STRICT;"

#endif
