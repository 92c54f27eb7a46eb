/* How far consumers see a partition (visible.c). */
#ifndef BROKER_VISIBLE_H
#define BROKER_VISIBLE_H

#include "broker/conn.h"
#include "broker/partition.h"

/* Fetch and ListOffsets show consumers what is below this offset, and nothing else. committed:
 * isolation.level=read_committed. When it rises, CHANGED_WATERMARK or CHANGED_START must be noted:
 * at these the fetches that wait look again. On a retry ladder's rung it also rises with the
 * time: they wait no longer than ladder_due_in_ms. */
int64_t visible_offset(const struct broker *b, const struct conn *c, struct partition *p,
                       bool committed);

#endif
