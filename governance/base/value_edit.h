/* A change of one field of an encoded value, which leaves the bytes of the others as they are. */
#ifndef BASE_VALUE_EDIT_H
#define BASE_VALUE_EDIT_H

#include "base/err.h"
#include "base/value_place.h"

enum { VALUE_EDITS_MAX = 64 }; /* of one value */

/* Missing objects on the way to the field are created. Items of arrays are not. */
struct value_edit {
    struct slice pointer;   /* for messages */
    struct place_path path; /* its steps; not empty */
    struct slice json;      /* the new value, as a sender writes it */
    struct slice binary;    /* the bytes that `json` stands for; SLICE_NULL: it is not bytes */
    /* The JSON is null, and the field is removed if it is there. An item of an array becomes null.
     */
    bool removes;
};

/* These return ERR_INVALID, with a message that does not quote the value. */
static inline int value_edit_fail(const struct value_edit *e, const char *why, struct err *err)
{
    return err_set(err, ERR_INVALID, "%.*s %s", SLICE_FMT(e->pointer), why);
}

static inline int value_edit_lacks_item(const struct value_edit *e, struct err *err)
{
    return value_edit_fail(e, "names an item that the array does not have", err);
}

static inline int value_edit_lacks_object(const struct value_edit *e, struct err *err)
{
    return value_edit_fail(e, "leads into a value that is not an object or an array", err);
}

/* For formats whose data alone says what is an array: would a step from this one on need an array
 * to be created? */
static inline bool value_edit_needs_array(const struct value_edit *e, size_t depth)
{
    while (depth < e->path.n && place_step_index(e->path.step[depth]) < 0)
        depth++;
    return depth < e->path.n;
}

#endif
