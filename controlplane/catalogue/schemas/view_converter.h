/* Sets up the conversion of JSON for a topic of a view. */
#ifndef CATALOGUE_VIEW_CONVERTER_H
#define CATALOGUE_VIEW_CONVERTER_H

#include "catalogue/schemas/subjects.h"
#include "policy/conversion.h"

/* It must not move once it is open. */
struct view_converter {
    struct converter converter;
    const struct view *view;
    const struct view_topic *topic;
};

enum view_converter_state {
    VIEW_CONVERTER_READY,
    VIEW_CONVERTER_BROKEN, /* the contract's schema does not compile on this node */
    VIEW_CONVERTER_NO_ID,  /* the registry has not yet given it an ID */
};

/* The view and the topic, which may lack a contract, are borrowed until converter_free. */
enum view_converter_state view_converter_open(struct view_converter *c, const struct view *v,
                                              const struct view_topic *t, bool is_key);
struct converter_version view_converter_version(const struct view_schema *s,
                                                const struct schema *compiled);

#endif
