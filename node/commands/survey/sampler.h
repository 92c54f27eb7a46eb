/* Samples the committed records of a topic. Half of them are the newest, spread evenly over its
 * partitions; what a partition lacks of its share comes from the others. The rest are spread over
 * all older offsets, unless the sample is small. */
#ifndef COMMANDS_SURVEY_SAMPLER_H
#define COMMANDS_SURVEY_SAMPLER_H

#include "commands/survey/brokers.h"
#include "survey/survey.h"

struct sample_range {
    int32_t partition, leader;
    int64_t start, end; /* `end` is the last stable offset; equal if the offsets are not known */
    int64_t high_watermark; /* read before `end`, so only an open transaction puts it ahead */
};

struct sample {
    struct survey_record *record; /* owned, with their bytes */
    size_t n;
    struct err failure; /* the first one; the records of other partitions are still read */
    bool timed_out;
    bool is_cut_short; /* a limit of bytes or time has made the sample smaller */
};

void sample_read(struct brokers *b, const char *topic, const struct sample_range *range,
                 size_t ranges_n, int64_t wanted_n, struct sample *out);
void sample_free(struct sample *s);
/* Sets *failure to a Kafka error, unless it has one already. ERR_UNAVAILABLE: a retry may help. */
void sample_note_error(struct err *failure, int16_t code, int32_t partition);

#endif
