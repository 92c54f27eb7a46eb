/* A start writes a checkpoint and a journal file. So that a node can start on a disk that other
 * programs have filled, it keeps that space in a file without contents. */
#ifndef MAIN_START_RESERVE_H
#define MAIN_START_RESERVE_H

#include <stdint.h>

/* Creates the file if it is missing and the disk is far from full. A failure is ignored. */
void start_reserve_keep(int dir_fd, int64_t free_min_bytes);
/* Deletes the file if a start may need its space, unless another process uses the directory. */
void start_reserve_release(const char *data);

#endif
