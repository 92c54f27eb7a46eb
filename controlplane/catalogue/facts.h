/* The entry that goes through Raft: what is written, under which expectations, and what the one who
 * asked and the audit file are told. docs/decisions/0004. Internal to the room.
 *
 *   "WF" | u8 version | u8 flags (1: zstd) | be32 size of the payload, raw | payload | zeros to 8
 *
 * version: 2; 3 or 4 where it writes into tables that came later (rows.h), so that a program that
 * does not know them says so instead of going on without them.
 *
 * payload: u8 kind, u8 flags (1: strict), varint request id, varint base version, zigzag time_ms,
 * then length-prefixed principal, correlation id, action, target, detail (JSON), message, body
 * (JSON after the version member), idempotency key, request digest; zigzag result number, 16
 * bytes topic id, zigzag node id, varint broker epoch, length-prefixed outcomes of partitions
 * (outcome.h), [of a staged change: be64 its id, varint number of its parts], varint number of
 * writes, and the writes: u8 op, u8 table, [varint expected rev], cells.
 *
 * A change that is too long for one entry is *staged*: its writes travel in parts (flag 2), which
 * every node keeps and nobody sees, and the entry that ends it (flag 4) makes all of them count.
 * A part's payload: be64 id of the change, varint number of the part, from 0, varint number of
 * writes, the writes. Without writes it says that the change is given up. Nodes of the first
 * release refuse both flags. */
#ifndef CATALOGUE_FACTS_H
#define CATALOGUE_FACTS_H

#include "base/err.h"
#include "catalogue/request_wire.h"
#include "catalogue/rows.h"

enum { FACTS_VERSION = 2, FACTS_VERSION_LATER = 3, FACTS_VERSION_NEWER = 4 };

/* Part of the format: never renumber. */
enum fact_op {
    FACT_PUT = 1,        /* the row must have the expected rev (0: be absent); all cells */
    FACT_PUT_ANY = 2,    /* whatever was there; all cells */
    FACT_DELETE = 3,     /* the expected rev; key cells */
    FACT_DELETE_ANY = 4, /* key cells */
    FACT_CHECK = 5,      /* nothing is written; the expected rev; key cells */
    FACT_EXISTS = 6,     /* nothing is written; key cells */
};

struct facts_head {
    enum request_kind kind;
    bool strict; /* the catalogue must be at base_version exactly */
    uint64_t request_id;
    uint64_t base_version; /* that was decided on */
    int64_t time_ms;
    struct slice principal, correlation_id, action, target, detail, message, body;
    struct slice idempotency_key, request_digest; /* empty: none */
    struct result_wire result;
    struct slice outcomes;
    bool part;            /* nothing of the above: a part of a staged change */
    uint64_t staged;      /* id of the staged change that this is part of, or the end; 0: none */
    uint64_t staged_part; /* which part it is; of the end: how many there are */
};

/* Collects writes. Zero-initialise; facts_free. */
struct facts {
    struct bytes ops;
    uint64_t ops_n;
    bool documents;  /* a topic, team, policy, producer or key is written or deleted */
    uint8_t version; /* of the entry, by the newest table that it writes to; 0: FACTS_VERSION */
    /* Where it is cut into parts: behind the write that completes part_bytes (0: nowhere). Owned.
     */
    size_t part_bytes;
    struct facts_cut {
        size_t bytes;
        uint64_t ops;
    } * cut;
    size_t cuts_n;
};
void facts_free(struct facts *f);
void facts_put(struct facts *f, const struct row *r, uint64_t expected_rev);
void facts_put_any(struct facts *f, const struct row *r);
void facts_delete(struct facts *f, const struct row *r, uint64_t expected_rev);
void facts_delete_any(struct facts *f, const struct row *r);
void facts_check(struct facts *f, const struct row *r, uint64_t expected_rev);
void facts_exists(struct facts *f, const struct row *r);

/* The whole entry into out; with head->staged, only what its parts do not have (staged_part is then
 * cuts_n). ERR_LIMIT, with the size in the message, when it is too large. */
int facts_encode(const struct facts_head *head, const struct facts *f, struct bytes *out,
                 struct err *err);
/* The i-th part of a staged change. */
void facts_encode_part(uint64_t staged, size_t i, const struct facts *f, struct bytes *out);
/* The staged change is given up. */
void facts_encode_drop(uint64_t staged, struct bytes *out);

struct fact {
    enum fact_op op;
    uint64_t expected_rev;
    struct row row;
};

/* Reading: the payload is borrowed from the entry or owned by `raw`; free with facts_reader_free.
 */
struct facts_reader {
    struct bytes raw;
    const uint8_t *p, *end;
    uint64_t left; /* writes still to read */
};
/* ERR_CORRUPT; ERR_UNSUPPORTED: another version of the format. *head borrows from the reader. */
int facts_open(struct facts_reader *r, struct slice entry, struct facts_head *head,
               struct err *err);
/* 1: a fact; 0: the end; ERR_CORRUPT. */
int facts_next(struct facts_reader *r, struct fact *out);
void facts_reader_free(struct facts_reader *r);

#endif
