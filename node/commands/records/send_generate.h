/* The records of writ send --generate. They are made from the contract's schemas, and checked with
 * the node's validator before they are sent. */
#ifndef COMMANDS_SEND_GENERATE_H
#define COMMANDS_SEND_GENERATE_H

#include "commands/records/send.h"

struct send_generator;

/* The functions that return int return 0, or an exit code after printing a message. */
int send_generator_check_options(const struct cli *c);
/* Asks for confirmation unless the server is a node of writ dev. Borrows the writer. Call
 * send_generator_free in either case. */
int send_generator_open(struct send_generator **out, struct send_writer *w);
/* Sets *value, and the writer's key, until the next call. *value is SLICE_NULL at the end. */
int send_generator_next(struct send_generator *g, struct slice *value);
void send_generator_free(struct send_generator *g);

#endif
