/* `writ init`: the files for the first nodes of a new cluster. */
#ifndef MAIN_INIT_H
#define MAIN_INIT_H

/* argv[0] is the first argument. The process's exit status. */
int init_run(int argc, char **argv);

#endif
