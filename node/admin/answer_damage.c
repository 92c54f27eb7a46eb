/* This node's damaged records and its scrub. */
#include "admin/ask.h"

#include "broker/damage.h"

int answer_damage(struct ask *a, struct broker *b, struct err *err)
{
    (void)err;
    broker_damage_json(b, &a->reply->body);
    return 0;
}

int answer_scrub(struct ask *a, struct broker *b, struct err *err)
{
    const struct api_scrub *q = &a->question->scrub;
    int code = broker_scrub(b, q->topic, err);
    if (code == 0 && q->with_tier)
        broker_scrub_tier(b, q->topic);
    return code ? code : answer_damage(a, b, err);
}

int answer_skip(struct ask *a, struct broker *b, struct err *err)
{
    const struct api_skip *q = &a->question->skip;
    broker_skip_damage(b, &(struct damage_skip_request){.topic = q->topic,
                                                        .partition = q->partition,
                                                        .first = q->first_offset,
                                                        .last = q->last_offset,
                                                        .force = q->force,
                                                        .caller = a->question->caller,
                                                        .reason = q->reason});
    return answer_damage(a, b, err);
}
