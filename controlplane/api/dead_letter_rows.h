/* The operation listDeadLetters on one node. The question's `name` has the names of dead-letter
 * topics, each followed by a newline. The reply has a row for each topic of which the node leads
 * a partition: the length of the name in one byte, the name, and these big-endian numbers of 64
 * bits, as in broker/dead_letter_count.h. */
#ifndef API_DEAD_LETTER_ROWS_H
#define API_DEAD_LETTER_ROWS_H

enum {
    DEAD_ROW_PARTITIONS,
    DEAD_ROW_RECORDS,
    DEAD_ROW_BOUNDS,
    DEAD_ROW_IS_UPPER_BOUND,
    DEAD_ROW_NUMBERS
};

#endif
