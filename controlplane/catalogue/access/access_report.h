/* The accessors of a topic as one caller may see them, in rows of those who have the same
 * permissions for the same reason. */
#ifndef CATALOGUE_ACCESS_REPORT_H
#define CATALOGUE_ACCESS_REPORT_H

#include "catalogue/access/accessors.h"
#include "catalogue/access/viewer.h"

struct report_entry {
    const struct accessor *who;
    struct report_entry *next;
};

struct report_row {
    const char *kind; /* of what decides: Grant, Team, Producer, Token, Webhook or Cluster */
    struct slice name;
    uint32_t permits; /* enum topic_permit */
    /* Its accessors lack `permits`, although they may belong to a class that another row lists. */
    bool is_exception;
    bool depends_on_host;
    bool depends_on_groups; /* they are cleared, and read if an issuer's group lets them */
    struct slice through;   /* the derived topic that they read instead; or empty */
    struct report_entry *first, *last;
    struct report_row *next;
};

/* Everything is in the viewer's arena. */
struct access_report {
    struct report_row *first;
    size_t hidden_n; /* accessors that the viewer may not see, and that no row includes */
};

/* Who may read, write, alter or copy the topic? */
struct access_report access_report_permits(struct accessors *all, struct viewer *viewer,
                                           const struct view_topic *t);
/* Who sees the real values of topic[0], there or in one of the other topics, which are derived from
 * it? */
struct access_report access_report_values(struct accessors *all, struct viewer *viewer,
                                          const struct view_topic *const *topic, size_t n);
/* The accessors of a row and its conditions, as a phrase. */
const char *report_row_text(const struct view *v, const struct report_row *row, struct arena *a);

/* May the viewer know that this token exists? */
bool viewer_sees_token(const struct viewer *viewer, const struct view_token *t);
/* May the viewer know that the accessor has a permission for this reason? */
bool viewer_sees_accessor(struct viewer *viewer, const struct view *v, const struct accessor *who,
                          struct access_answer reason);

#endif
