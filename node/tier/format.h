/* The blocks of the store and their names (docs/internals/formats.md). A root, a page and an
 * object's footer have one format: a list of entries, each of which refers to a block of a lower
 * level. */
#ifndef TIER_FORMAT_H
#define TIER_FORMAT_H

#include "catalogue/view.h"
#include "tier/op.h"

/* These numbers are stored. A page of pages has the level above theirs. */
enum { TIER_LEVEL_PIECE, TIER_LEVEL_OBJECT, TIER_LEVEL_PAGE, TIER_LEVEL_ROOT = 32 };

/* These too. A reader ignores sections that it does not know. */
enum tier_section {
    TIER_SECTION_ABORTED = 1,     /* in a footer: struct tier_aborted, by first offset */
    TIER_SECTION_GAPS = 2,        /* in a root: struct tier_gap */
    TIER_SECTION_ATTACHMENTS = 3, /* in a footer: tier/attachments.h */
    TIER_SECTION_IDS = 4,         /* in a footer: tier/ids.h */
    TIER_SECTION_LINEAGE = 5,     /* in a root: tier/lineage.h */
    TIER_SECTION_HISTORY = 6,     /* in a root: the text of catalogue/history/history_chain.h */
    TIER_SECTION_CORRECTION = 7,  /* in a footer: tier/footer_code.h */
};

enum {
    TIER_ENTRY_BYTES = 120,
    TIER_REFERENCE_BYTES = 8 + TIER_DIGEST_BYTES,
    TIER_ABORTED_BYTES = 24,
    TIER_GAP_BYTES = 16,
    TIER_BLOCK_MAX_BYTES = 1 << 30,
};

struct tier_entry {
    uint8_t level;
    bool has_excess; /* an object below it has records outside its offsets */
    /* Its offsets. The first batch may begin earlier, and the block may go on beyond `end`. */
    int64_t first, end;
    int64_t first_ms; /* the time of its first record; -1: none */
    /* The largest timestamp; -1: none. An object without any has the time of its upload. */
    int64_t newest_ms;
    /* The same without transaction markers, which have the time of their commit; -1: none. */
    int64_t newest_record_ms;
    int64_t oldest_ms;           /* 0, or the smallest timestamp if that is larger; a piece has 0 */
    int64_t size_bytes, objects; /* of all batches and objects below it */
    /* For the name. A piece has that of its object. An object's version is in tier/stale.h. */
    int32_t leader_epoch;
    uint64_t version;
    /* The block. */
    uint32_t position, block_bytes;
    uint8_t digest[TIER_DIGEST_BYTES];
};

struct tier_aborted {
    int64_t producer_id, first_offset, last_offset; /* the last is the marker's */
};

/* Offsets that readers pass over. */
struct tier_gap {
    int64_t first, end;
};

/* ---- blocks ---- */

struct tier_block {
    struct slice entries, sections; /* borrowed */
    uint32_t entries_n;
};

/* In constant time. False: it is not a block. */
bool tier_block_open(struct slice bytes, struct tier_block *out);
/* Is it a block that an entry of this level may refer to, with its entries in order? The other
 * functions are safe on any block that opens, but their results need this. */
bool tier_block_is_valid(struct slice bytes, uint8_t level);
struct tier_entry tier_block_entry(const struct tier_block *block, uint32_t i);
/* The first entry that ends above the offset; entries_n if there is none. */
uint32_t tier_block_search(const struct tier_block *block, int64_t offset);
struct slice tier_block_section(const struct tier_block *block, uint32_t tag); /* NULL: absent */

void tier_block_write(struct bytes *out, const struct tier_entry *entry, size_t n);
/* After tier_block_write. An empty section is left out. */
void tier_section_write(struct bytes *out, uint32_t tag, struct slice content);
/* The entry for a block of these entries (at least one), without its name. */
struct tier_entry tier_entry_over(const struct tier_entry *entry, size_t n, uint8_t level,
                                  struct slice block);
struct tier_entry tier_entry_of_row(const struct partition_tier *row);  /* of its root */
struct tier_entry tier_entry_cut(struct tier_entry entry, int64_t end); /* to the offsets below */
/* An entry for offsets that are in a gap or lost. Its file does not exist. */
struct tier_entry tier_placeholder(int64_t first, int64_t end, int64_t newest_ms);
bool tier_entry_is_placeholder(const struct tier_entry *entry);

/* Makes a GET read the entry's block. */
void tier_op_select_block(struct tier_op *op, const struct tier_entry *block);

void tier_aborted_write(struct bytes *out, struct tier_aborted aborted);
/* Removes the next item of a section. False: there is none. */
bool tier_aborted_take(struct slice *section, struct tier_aborted *out);
/* Does a transactional batch of this producer at this offset belong to one of them? */
bool tier_aborted_has(struct slice section, int64_t producer_id, int64_t offset);
void tier_gap_write(struct bytes *out, struct tier_gap gap);
bool tier_gap_take(struct slice *section, struct tier_gap *out);
/* A reference to a further block of an object (tier_writer_add_block). Its size may be 0. */
void tier_reference_write(struct bytes *out, const struct tier_entry *block);
/* The i-th of a list of them, as the entry of a piece without offsets. False: there is none. */
bool tier_reference_at(struct slice list, size_t i, struct tier_entry *out);

/* ---- names ---- */

#define TIER_COPY_SUFFIX ".copy"
#define TIER_OBJECTS     "data/"
#define TIER_ROOTS       "root/"

enum { TIER_PREFIX_MAX = 96 };

/* "CLUSTER/TOPIC-ID/PARTITION/", or without the last part if the partition is negative. */
void tier_prefix(struct slice cluster_id, const struct topic_id *topic, int32_t partition,
                 char out[TIER_PREFIX_MAX]);
void tier_store_marker_name(struct slice cluster_id, uint64_t store_id, char out[TIER_NAME_MAX]);
/* The entry is not a piece's. */
void tier_name(const char *prefix, const struct tier_entry *entry, bool is_copy,
               char out[TIER_NAME_MAX]);
/* Sets the fields that a name has, from the part after its prefix. A page of any level gets
 * TIER_LEVEL_PAGE. False: tier_name cannot have made it. */
bool tier_name_parse(struct slice name, struct tier_entry *out);
bool tier_name_eq(const struct tier_entry *a, const struct tier_entry *b);

#endif
