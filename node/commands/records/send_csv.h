/* The input of writ send --csv. It is read and checked whole, so that a row that cannot be
 * converted stops the command before anything is sent. */
#ifndef COMMANDS_SEND_CSV_H
#define COMMANDS_SEND_CSV_H

#include "commands/records/send.h"
#include "csv/sheet.h"
#include "schema/place.h"

/* Zero-initialize it. */
struct send_csv {
    struct sheet sheet; /* after send_csv_open, sheet_next gives each row without a problem */
    uint64_t last_row;
    struct bytes text;
    struct schema_places places;
};

/* These return 0, or an exit code after printing messages. */
int send_csv_check_options(const struct cli *c);
int send_csv_open(struct send_csv *s, const struct send_writer *w);
void send_csv_close(struct send_csv *s);

#endif
