/* Suspicions and damaged ranges (damage.c), for the other files of the log. */
#ifndef LOG_DAMAGE_H
#define LOG_DAMAGE_H

#include "log/repair.h"

struct log_segment;

int64_t log_segment_end(const struct plog *p, const struct log_segment *g);
void log_suspect(struct plog *p, struct log_segment *g, int64_t from, int64_t to);
/* With store_config.repairs_missing, creates a missing segment file and marks all of it suspect. */
int log_missing_make(struct plog *p, struct log_segment *g, struct err *err);
/* The first damaged range that ends above the offset, or NULL. */
struct plog_damage *log_damage_above(const struct log_segment *g, int64_t offset);
/* Replaces the known ranges that overlap the bytes [from, to) with `found`. */
void log_damage_replace(struct plog *p, struct log_segment *g, uint32_t from, uint32_t to,
                        const struct plog_damage *found, size_t found_n);
void log_damage_punch(struct log_segment *g); /* call after the hole has grown */
void log_damage_cut(struct log_segment *g, uint32_t position, int64_t offset);

#endif
