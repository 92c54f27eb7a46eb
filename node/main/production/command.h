/* `writ init --production`: a script for each machine of a cluster that is closed from its first
 * start, and the files that its administrator keeps. */
#ifndef MAIN_PRODUCTION_COMMAND_H
#define MAIN_PRODUCTION_COMMAND_H

extern const char production_help[];

/* argv[0] is the first argument of `writ init`. Returns the exit status. */
int production_run(int argc, char **argv);

#endif
