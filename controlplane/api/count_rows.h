/* The operations that count records, on one node. The question's `name` has the names of topics,
 * each followed by a newline. The reply has a row for each topic of which the node leads a
 * partition: the length of the name in one byte, the name, and these big-endian numbers of 64 bits,
 * as in broker/stored_count.h. */
#ifndef API_COUNT_ROWS_H
#define API_COUNT_ROWS_H

enum {
    COUNT_ROW_PARTITIONS,
    COUNT_ROW_RECORDS,
    COUNT_ROW_BOUNDS,
    COUNT_ROW_IS_UPPER_BOUND,
    COUNT_ROW_NUMBERS
};

#endif
