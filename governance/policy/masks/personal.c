#include "policy/masks/personal.h"

#include "base/field_path.h"
#include "policy/attachments.h"
#include "policy/parse.h"
#include "policy/trace/index.h"

enum personal_place personal_item_parse(struct slice item, struct slice *detail)
{
    static const enum personal_place places[] = {[INDEX_INVALID] = PERSONAL_INVALID,
                                                 [INDEX_KEY] = PERSONAL_IN_KEY,
                                                 [INDEX_VALUE] = PERSONAL_IN_VALUE,
                                                 [INDEX_HEADER] = PERSONAL_IN_HEADER};
    bool is_value = slice_eq_str(item, "value");
    if (!is_value && !slice_eq_str(item, "attachments"))
        return places[index_item_parse(item, detail)];
    *detail = SLICE_LIT("");
    return is_value ? PERSONAL_IN_VALUE : PERSONAL_IN_ATTACHMENTS;
}

/* name: of a header, which producers spell in different ways; SLICE_NULL: any item in that place.
 */
static bool has_item(const struct name_list *list, enum personal_place place, struct slice name)
{
    for (size_t i = 0; i < list->n; i++) {
        struct slice detail;
        if (list->item[i].p[0] != '/' && personal_item_parse(list->item[i], &detail) == place &&
            (!name.p || field_names_alike(detail, name)))
            return true;
    }
    return false;
}

static bool marks(const struct personal *p, enum personal_place place, struct slice name)
{
    return has_item(&p->fields, place, name) || has_item(&p->pseudonym_places, place, name);
}

bool personal_names_header(const struct personal *p, struct slice name)
{
    return name.n > 0 && marks(p, PERSONAL_IN_HEADER, name);
}

bool personal_marks_header(const struct personal *p, struct slice name)
{
    if (personal_is_closed(p) && !personal_lists_header(p, name) &&
        (!slice_eq_str(name, ATTACHMENT_HEADER) || personal_marks_attachments(p)))
        return true;
    return personal_names_header(p, name);
}

bool personal_marks_key(const struct personal *p)
{
    return marks(p, PERSONAL_IN_KEY, SLICE_NULL) ||
           (personal_is_closed(p) && !personal_lists(p, SLICE_LIT("key")));
}

bool personal_marks_attachments(const struct personal *p)
{
    return marks(p, PERSONAL_IN_ATTACHMENTS, SLICE_NULL) ||
           (personal_is_closed(p) && !has_item(&p->show, PERSONAL_IN_ATTACHMENTS, SLICE_NULL));
}

/* Without these, a consumer cannot decode a record or recognize it as masked. */
static bool is_structural_header(struct slice name)
{
    return field_names_alike(name, SLICE_LIT(HEADER_MASKED)) ||
           field_names_alike(name, SLICE_LIT("__value_schema_id")) ||
           field_names_alike(name, SLICE_LIT("__key_schema_id"));
}

static bool is_once_header(const struct contract *c, struct slice name)
{
    return c->once.id == ONCE_CLOUDEVENT
               ? field_names_alike(name, SLICE_LIT("ce_id")) ||
                     field_names_alike(name, SLICE_LIT("ce_source"))
               : c->once.id == ONCE_HEADER && field_names_alike(name, c->once.header);
}

static void check_fields(struct document_errors *errors, const struct contract *c)
{
    for (size_t i = 0; i < c->personal.fields.n; i++) {
        char at[POINTER_MAX];
        struct slice detail;
        enum personal_place place = personal_item_parse(c->personal.fields.item[i], &detail);
        pointer_item(at, "/personal/fields", (uint32_t)i);
        if (place == PERSONAL_INVALID)
            document_errors_add(errors, VIOLATION_VALUE_INVALID, at,
                                "must be a JSON Pointer into the value, such as /email or "
                                "/contacts/*/phone, or value, header:NAME, key or attachments");
        else if (place == PERSONAL_IN_HEADER && is_structural_header(detail))
            document_errors_add(errors, VIOLATION_VALUE_INVALID, at,
                                "consumers need this header, and it has no personal data");
        else if (place == PERSONAL_IN_HEADER && contract_masks(c) && is_once_header(c, detail))
            document_errors_add(errors, VIOLATION_PERSONAL_KEY, at,
                                "the ID of once cannot be masked, because a writer could test a "
                                "guess by sending it: use an ID that is not personal data");
        else if (place == PERSONAL_IN_KEY && contract_masks(c) && !personal_masks_key(&c->personal))
            document_errors_add(errors, VIOLATION_PERSONAL_KEY, at,
                                "keys cannot be masked by personal.fields alone: give the key a "
                                "pseudonym, as in pseudonyms: {key: customer}, or use show");
    }
}

static bool has_inner_subtree(struct slice pointer)
{
    return pointer.n > 0 && memmem(pointer.p, pointer.n, "/**/", strlen("/**/"));
}

static void check_shown(struct document_errors *errors, const struct personal *p)
{
    if (personal_is_closed(p) && p->mode != PERSONAL_MASK)
        document_errors_add(errors, VIOLATION_VALUE_INVALID, "/personal/show",
                            "hides nothing unless personal.mode is mask");
    for (size_t i = 0; i < p->show.n; i++) {
        char at[POINTER_MAX];
        struct slice detail;
        enum personal_place place = personal_item_parse(p->show.item[i], &detail);
        pointer_item(at, "/personal/show", (uint32_t)i);
        if (place == PERSONAL_INVALID)
            document_errors_add(errors, VIOLATION_VALUE_INVALID, at,
                                "must be a JSON Pointer into the value, such as /plan or "
                                "/lines/*/sku, or key, key/POINTER, header:NAME, value or "
                                "attachments");
        else if (place != PERSONAL_IN_HEADER && has_inner_subtree(detail))
            document_errors_add(errors, VIOLATION_VALUE_INVALID, at,
                                "** can only be the last step");
    }
}

static void check_pseudonyms(struct document_errors *errors, const struct contract *c)
{
    const struct personal *p = &c->personal;
    if (p->pseudonym_places.n > 0 && p->mode != PERSONAL_MASK)
        document_errors_add(errors, VIOLATION_VALUE_INVALID, "/personal/pseudonyms",
                            "hides nothing unless personal.mode is mask");
    for (size_t i = 0; i < p->pseudonym_places.n; i++) {
        char at[POINTER_MAX];
        struct slice item = p->pseudonym_places.item[i], detail;
        enum personal_place place = personal_item_parse(item, &detail);
        pointer_child(at, "/personal/pseudonyms", item);
        if (place == PERSONAL_INVALID || place == PERSONAL_IN_ATTACHMENTS ||
            memmem(item.p, item.n, "/**", strlen("/**")))
            document_errors_add(errors, VIOLATION_VALUE_INVALID, at,
                                "the place must be key, header:NAME, or a JSON Pointer to an ID in "
                                "the value or the key, such as /customer/id or key/id");
        else if (!subject_kind_is_valid(p->pseudonym_kinds.item[i]))
            document_errors_add(errors, VIOLATION_VALUE_INVALID, at,
                                "must be the kind of the ID: " SUBJECT_KIND_RULE);
        else if (place == PERSONAL_IN_HEADER && is_structural_header(detail))
            document_errors_add(errors, VIOLATION_VALUE_INVALID, at,
                                "consumers need this header, and it has no personal data");
        else if (place == PERSONAL_IN_HEADER && is_once_header(c, detail))
            document_errors_add(errors, VIOLATION_PERSONAL_KEY, at,
                                "the ID of once cannot be masked, because a writer could test a "
                                "guess by sending it: use an ID that is not personal data");
    }
}

static void check_replacements(struct document_errors *errors, const struct personal *p)
{
    if (p->replace_pointers.n > 0 && p->mode != PERSONAL_MASK)
        document_errors_add(errors, VIOLATION_VALUE_INVALID, "/personal/replace",
                            "has no meaning unless personal.mode is mask");
    for (size_t i = 0; i < p->replace_pointers.n; i++) {
        char at[POINTER_MAX];
        struct slice pointer;
        pointer_child(at, "/personal/replace", p->replace_pointers.item[i]);
        if (personal_item_parse(p->replace_pointers.item[i], &pointer) != PERSONAL_IN_VALUE)
            document_errors_add(errors, VIOLATION_VALUE_INVALID, at,
                                "must be the JSON Pointer of a marked field, such as /email");
    }
}

static void check_subjects(struct document_errors *errors, const struct contract *c)
{
    struct subject_items subjects = personal_subjects(&c->personal);
    if (subject_items_have_kinds(&subjects)) /* subjects_read has checked them */
        return;
    if (subjects.n > 0 && c->personal.subject.n == 0) {
        document_errors_add(errors, VIOLATION_FIELD_MISSING, "/personal/subject",
                            "personal.former_subjects needs personal.subject");
        return;
    }
    for (size_t i = 0; i < subjects.n; i++) {
        char at[POINTER_MAX] = "/personal/subject";
        bool is_indexed = false;
        for (size_t k = 0; k < c->index.n; k++)
            is_indexed |= slice_eq(c->index.item[k], subjects.item[i]);
        if (i > 0)
            pointer_item(at, "/personal/former_subjects", (uint32_t)i - 1);
        if (!is_indexed)
            document_errors_add(errors, VIOLATION_PERSONAL_SUBJECT, at,
                                "must be an item of index, by which a person's records are found: "
                                "add %.*s to index",
                                SLICE_FMT(subjects.item[i]));
    }
}

void personal_check(struct document_errors *errors, const struct contract *c)
{
    const struct personal *p = &c->personal;
    size_t marked = p->fields.n + p->tags.n + personal_has_lists(p);
    bool has_details = marked + personal_subjects(p).n + p->replace_pointers.n > 0;
    if (p->mode == PERSONAL_UNSTATED && has_details) {
        document_errors_add(errors, VIOLATION_FIELD_MISSING, "/personal/mode",
                            "\"personal.mode\" is required: label or mask");
    } else if (p->mode == PERSONAL_NONE && has_details) {
        document_errors_add(errors, VIOLATION_VALUE_INVALID, "/personal/mode",
                            "none says that the topic has no personal data: use label or mask, or "
                            "leave out the other fields of personal");
    } else if (p->mode == PERSONAL_MASK && marked == 0) {
        document_errors_add(errors, VIOLATION_FIELD_MISSING, "/personal/fields",
                            "mode mask needs personal.show, which lists what stays visible, or "
                            "personal.fields or personal.tags");
    } else {
        check_shown(errors, p);
        check_pseudonyms(errors, c);
        check_fields(errors, c);
        check_replacements(errors, p);
        check_subjects(errors, c);
    }
}
