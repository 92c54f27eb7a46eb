/* `writ run-operation DIRECTORY KIND WORDS...` is the process in which a node performs an operation
 * for a caller of the admin API (admin/operations.c). It is not a command for users.
 *
 * The first line of standard input has the caller's token, a space and the request's ID. The rest
 * is the document of a sample. Standard output receives the result as JSON, and descriptor 3 the
 * progress. */
#ifndef COMMANDS_OPERATION_H
#define COMMANDS_OPERATION_H

int operation_main(int argc, char **argv); /* takes main's arguments */

#endif
