#include "draft/infer.h"

#include "base/check.h"
#include "base/json_read.h"
#include "base/map.h"
#include "base/mem.h"
#include "schema/schema.h"

enum {
    INFER_DEPTH_MAX = 24,    /* deeper values get only their type, so that the YAML can be read */
    INFER_MEMBERS_MAX = 500, /* an object with more names is a map */
    INFER_NAME_MAX_BYTES = 200,
    INFER_ID_DIGITS_MIN = 8,   /* so many digits make a name an ID */
    INFER_ID_RUN_MIN = 5,      /* or so many in a row */
    INFER_MAP_OBJECTS_MIN = 3, /* so many objects that share no name are a map */
    INFER_PERSONAL_MAX_BYTES = 600,
    /* For the records of a topic: */
    INFER_EVIDENCE_MIN = 5,  /* fewer objects cannot show that a name recurs */
    INFER_RARE_ONE_IN = 20,  /* a name in fewer of the objects is left out */
    INFER_OPTIONAL_BASE = 8, /* optional fields that an object may have, besides 2 for each other */
    INFER_LEADING_MIN = 100, /* a name that so many of the oldest objects all have was a field, */
    INFER_LEADING_ONE_IN = 3, /* if they are this share of all */
    INFER_NUMBERED_MIN = 4,   /* so many names with digits can be IDs */
    INFER_ONE_SIZE_MIN = 8,   /* and so many of one length */
    INFER_UNIFORM_MIN = 20,   /* so many members of one type make an inner object a map */
};

static const char *const inferred_formats[] = {"date-time", "date", "uuid", "email"};
enum { INFERRED_FORMATS_N = sizeof inferred_formats / sizeof *inferred_formats };

/* The values that the samples have at one place. */
struct nodes {
    uint32_t *item;
    size_t n, cap;
};

struct sample_member {
    struct slice name;
    struct nodes values;
    size_t leading_n;           /* the first so many objects all have it */
    struct sample_member *next; /* in the order of first appearance */
};

struct inference {
    const struct json_doc *doc;
    bool is_table, is_topic;
    struct json_writer w;
    struct bytes pointer, *personal;
    struct schema *format[INFERRED_FORMATS_N];
    struct schema_scratch *scratch;
    struct arena arena;
};

static void describe_values(struct inference *x, const struct nodes *values, unsigned depth);

static void nodes_add(struct nodes *list, uint32_t node)
{
    MEM_ROOM(list->item, list->n, list->cap, 4);
    list->item[list->n++] = node;
}

bool infer_name_is_data(struct slice name)
{
    size_t digits = 0, letters = 0, run = 0;
    for (size_t i = 0; i < name.n && run < INFER_ID_RUN_MIN; i++) {
        run = name.p[i] >= '0' && name.p[i] <= '9' ? run + 1 : 0;
        digits += run > 0;
        letters += name.p[i] >= 'A';
    }
    bool is_address = name.n > 1 && slice_find(slice_from(name, 1), '@') && slice_find(name, '.');
    return is_address || name.n > INFER_NAME_MAX_BYTES || digits >= INFER_ID_DIGITS_MIN ||
           run == INFER_ID_RUN_MIN || (digits > 0 && letters == 0);
}

static bool name_looks_personal(struct slice pointer, struct arena *a)
{
    static const char *const words[] = {"email",        "phone",         "mobile",     "firstname",
                                        "lastname",     "fullname",      "surname",    "username",
                                        "birth",        "address",       "street",     "iban",
                                        "customername", "customer/name", "passport",   "password",
                                        "/ssn",         "postalcode",    "cardnumber", "user/name"};
    char *plain = arena_alloc(a, pointer.n + 1);
    size_t n = 0;
    for (size_t i = 0; i < pointer.n; i++)
        if (pointer.p[i] >= '/' && pointer.p[i] != '_')
            plain[n++] = (char)(pointer.p[i] | 0x20);
    plain[n] = '\0';
    for (size_t i = 0; i < sizeof words / sizeof *words; i++)
        if (strstr(plain, words[i]))
            return true;
    return false;
}

/* The validator decides, so that no sample fails its format later. */
static const char *common_format(struct inference *x, const struct nodes *values)
{
    for (size_t f = 0; f < INFERRED_FORMATS_N; f++) {
        size_t i = 0;
        while (i < values->n &&
               schema_validate(x->format[f], json_verbatim(x->doc, values->item[i]), x->scratch,
                               NULL) == SCHEMA_VALID)
            i++;
        if (i == values->n)
            return inferred_formats[f];
    }
    return NULL;
}

static void describe_strings(struct inference *x, const struct nodes *strings)
{
    const char *format = common_format(x, strings);
    if (format)
        json_member_cstr(&x->w, "format", format);
    bool is_personal = (format && strcmp(format, "email") == 0) ||
                       name_looks_personal(bytes_slice(&x->pointer), &x->arena);
    if (is_personal && x->pointer.n > 0 && x->personal->n < INFER_PERSONAL_MAX_BYTES)
        bytes_printf(x->personal, "%s%s", x->personal->n ? ", " : "", bytes_cstr(&x->pointer));
}

static void describe_part(struct inference *x, struct slice step, const struct nodes *values,
                          unsigned depth)
{
    size_t before = x->pointer.n;
    bytes_add_u8(&x->pointer, '/');
    json_pointer_escape(step, &x->pointer);
    describe_values(x, values, depth + 1);
    x->pointer.n = before;
}

/* Describes all items of arrays, or the values of all members of objects. */
static void describe_contents(struct inference *x, const char *keyword,
                              const struct nodes *containers, unsigned depth)
{
    struct nodes all = {0};
    for (size_t k = 0; k < containers->n; k++) {
        uint32_t parent = containers->item[k];
        for (uint32_t i = json_first(x->doc, parent); i != JSON_NONE;
             i = json_sibling(x->doc, parent, i))
            if (!x->doc->node[i].is_name)
                nodes_add(&all, i);
    }
    if (all.n > 0) {
        json_name(&x->w, keyword);
        describe_part(x, SLICE_LIT("*"), &all, depth);
    }
    mem_free(all.item);
}

/* Do nine in ten of the members' values have one type, as those of most maps do? */
static bool have_one_type(const struct inference *x, const struct sample_member *m)
{
    size_t n[JSON_OBJECT + 1] = {0}, most = 0, total = 0;
    for (; m; m = m->next)
        for (size_t i = 0; i < m->values.n; i++) {
            enum json_type type = json_type(x->doc, m->values.item[i]);
            n[type == JSON_FALSE ? JSON_TRUE : type]++;
        }
    for (size_t type = JSON_TRUE; type <= JSON_OBJECT; type++) {
        most = n[type] > most ? n[type] : most;
        total += n[type];
    }
    return most * 10 >= total * 9;
}

/* Is it spelt as programs name their fields, and not as a code, a host or a person is? */
static bool is_identifier(struct slice name)
{
    size_t lower = 0, digits = 0, others = 0;
    for (size_t i = 0; i < name.n; i++) {
        uint8_t c = name.p[i];
        lower += c >= 'a' && c <= 'z';
        digits += c >= '0' && c <= '9';
        others += (c >= 'A' && c <= 'Z') || c == '_';
    }
    return lower > 0 && digits <= 2 && lower + digits + others == name.n;
}

/* Even names that every object has are keys if they form a series, as cust_01 and cust_02 do. A
 * whole record can be a wide row of one type, but an inner object seldom is. */
static bool form_series(const struct sample_member *first, bool is_root)
{
    size_t n = 0, numbered = 0, same_size = 0;
    for (const struct sample_member *m = first; m; m = m->next, n++) {
        bool has_digit = false;
        for (size_t i = 0; i < m->name.n; i++)
            has_digit |= m->name.p[i] >= '0' && m->name.p[i] <= '9';
        numbered += has_digit;
        same_size += m->name.n == first->name.n;
    }
    return (numbered >= INFER_NUMBERED_MIN && numbered * 2 > n) ||
           (n >= INFER_ONE_SIZE_MIN && same_size == n) || (!is_root && n >= INFER_UNIFORM_MIN);
}

/* Removes the members whose names may be data, and returns false if the objects may be maps. A name
 * is steady if nine in ten of the objects that are not empty have it. The most frequent key of a
 * map can be steady too, so members of one type also need a name that every object has. If some
 * records lack the object, all their names must be steady. */
static bool keep_recurring_members(struct inference *x, struct sample_member **first,
                                   size_t objects_n, size_t filled, bool has_data)
{
    size_t constant = 0, steady = 0, others = 0, rare = 0;
    bool is_root = x->pointer.n == 0;
    for (const struct sample_member *m = *first; m; m = m->next) {
        constant += m->values.n == (is_root ? filled : objects_n);
        steady += m->values.n * 10 >= filled * 9;
        others += m->values.n * 10 < filled * 9;
        rare += m->values.n * INFER_RARE_ONE_IN < filled;
        has_data |= !is_identifier(m->name);
    }
    bool is_uniform = have_one_type(x, *first);
    size_t others_max = objects_n < x->doc->node[0].count ? 0 : steady;
    if (steady == 0 || (is_uniform && constant == 0) || (!is_root && filled < INFER_EVIDENCE_MIN) ||
        (is_uniform && !is_root && (others > others_max || has_data)) ||
        (is_uniform && form_series(*first, is_root)))
        return false;
    bool keeps_others = others <= INFER_OPTIONAL_BASE + 2 * steady && rare <= INFER_OPTIONAL_BASE;
    for (struct sample_member **at = first, *m; (m = *at) != NULL;) {
        bool was_constant =
            m->leading_n >= INFER_LEADING_MIN && m->leading_n * INFER_LEADING_ONE_IN >= filled;
        if (m->values.n * 10 >= filled * 9 || was_constant ||
            (keeps_others && is_identifier(m->name) && m->values.n >= INFER_EVIDENCE_MIN &&
             m->values.n * INFER_RARE_ONE_IN >= filled)) {
            at = &m->next;
        } else {
            *at = m->next;
            mem_free(m->values.item);
        }
    }
    return true;
}

/* Returns false if the objects are maps. Names that look like data are left out. The caller frees
 * the members' values in either case. */
static bool collect_members(struct inference *x, const struct nodes *objects,
                            struct sample_member **first)
{
    struct sample_member **end = first;
    struct map by_name;
    size_t filled = 0, total = 0, with_data = 0;
    map_init(&by_name, 0);
    for (size_t k = 0; k < objects->n; k++) {
        uint32_t object = objects->item[k];
        filled += x->doc->node[object].count > 0;
        total += x->doc->node[object].count;
        for (uint32_t i = json_first(x->doc, object); i != JSON_NONE;
             i = json_sibling(x->doc, object, i + 1)) {
            struct slice name = json_string(x->doc, i, &x->arena);
            struct sample_member *m = map_get(&by_name, name);
            if (!m && !x->is_table && (infer_name_is_data(name) || by_name.n > INFER_MEMBERS_MAX)) {
                with_data++;
                continue;
            }
            if (!m) {
                m = *end = arena_zalloc(&x->arena, 1, sizeof *m);
                end = &m->next;
                m->name = name;
                map_put(&by_name, name, m);
            }
            nodes_add(&m->values, i + 1);
            m->leading_n += m->leading_n == k;
        }
    }
    bool shares_no_name = by_name.n + with_data == total && filled >= INFER_MAP_OBJECTS_MIN;
    bool is_map = with_data * 2 >= total || by_name.n > INFER_MEMBERS_MAX ||
                  (shares_no_name && x->pointer.n > 0);
    map_free(&by_name);
    if (x->is_topic && !is_map)
        return keep_recurring_members(x, first, objects->n, filled, with_data > 0);
    return x->is_table || !is_map;
}

static void put_required_members(struct inference *x, const struct sample_member *m,
                                 size_t objects_n)
{
    bool is_first = true;
    for (; m; m = m->next) {
        if (m->values.n < objects_n)
            continue;
        if (is_first) {
            json_name(&x->w, "required");
            json_begin_array(&x->w);
        }
        is_first = false;
        json_put_string(&x->w, m->name);
    }
    if (!is_first)
        json_end_array(&x->w);
}

static void describe_objects(struct inference *x, const struct nodes *objects, unsigned depth)
{
    struct sample_member *first = NULL;
    if (!collect_members(x, objects, &first)) {
        describe_contents(x, "additionalProperties", objects, depth);
    } else if (first) {
        put_required_members(x, first, objects->n);
        json_name(&x->w, "properties");
        json_begin_object(&x->w);
        for (const struct sample_member *m = first; m; m = m->next) {
            json_name_slice(&x->w, m->name);
            describe_part(x, m->name, &m->values, depth);
        }
        json_end_object(&x->w);
    }
    for (struct sample_member *m = first; m; m = m->next)
        mem_free(m->values.item);
}

static void put_types(struct inference *x, const struct nodes *by_type)
{
    const char *name[JSON_OBJECT + 1], *number = "integer";
    size_t n = 0;
    for (size_t i = 0; i < by_type[JSON_NUMBER].n; i++)
        if (!x->doc->node[by_type[JSON_NUMBER].item[i]].integer)
            number = "number";
    const char *const names[] = {
        [JSON_NULL] = "null",     [JSON_TRUE] = "boolean", [JSON_NUMBER] = number,
        [JSON_STRING] = "string", [JSON_ARRAY] = "array",  [JSON_OBJECT] = "object"};
    for (int type = JSON_OBJECT; type >= 0; type--)
        if (by_type[type].n > 0)
            name[n++] = names[type];
    if (n == 1 && by_type[JSON_NULL].n > 0 && x->pointer.n > 0) {
        json_member_cstr(&x->w, "$comment", "Always null in the samples, so any type is accepted.");
        return;
    }
    json_name(&x->w, "type");
    if (n > 1)
        json_begin_array(&x->w);
    for (size_t i = 0; i < n; i++)
        json_put_cstr(&x->w, name[i]);
    if (n > 1)
        json_end_array(&x->w);
}

static void describe_values(struct inference *x, const struct nodes *values, unsigned depth)
{
    struct nodes by_type[JSON_OBJECT + 1] = {0};
    for (size_t i = 0; i < values->n; i++) {
        enum json_type type = json_type(x->doc, values->item[i]);
        nodes_add(&by_type[type == JSON_FALSE ? JSON_TRUE : type], values->item[i]);
    }
    json_begin_object(&x->w);
    put_types(x, by_type);
    if (by_type[JSON_STRING].n > 0)
        describe_strings(x, &by_type[JSON_STRING]);
    if (depth < INFER_DEPTH_MAX) {
        describe_contents(x, "items", &by_type[JSON_ARRAY], depth);
        describe_objects(x, &by_type[JSON_OBJECT], depth);
    }
    json_end_object(&x->w);
    for (size_t type = 0; type <= JSON_OBJECT; type++)
        mem_free(by_type[type].item);
}

static void describe_samples(struct inference x, struct bytes *schema)
{
    struct nodes all = {0};
    x.scratch = schema_scratch_new();
    for (size_t f = 0; f < INFERRED_FORMATS_N; f++) {
        const char *text = arena_printf(&x.arena, "{\"format\":\"%s\"}", inferred_formats[f]);
        int rc = schema_compile(SCHEMA_JSON, slice_str(text), NULL, 0,
                                &(struct schema_options){.check_formats = true}, &x.format[f],
                                &(struct schema_problem){0}, &(struct err){0});
        ASSERT(rc == 0);
    }
    JSON_EACH (sample, x.doc, 0)
        nodes_add(&all, sample);
    json_writer_init(&x.w, schema);
    describe_values(&x, &all, 0);
    for (size_t f = 0; f < INFERRED_FORMATS_N; f++)
        schema_unref(x.format[f]);
    mem_free(all.item);
    schema_scratch_free(x.scratch);
    bytes_free(&x.pointer);
    arena_free(&x.arena);
}

void infer_schema(const struct json_doc *samples, bool is_table, struct bytes *schema,
                  struct bytes *personal)
{
    describe_samples((struct inference){.doc = samples, .is_table = is_table, .personal = personal},
                     schema);
}

void infer_schema_of_topic(const struct json_doc *samples, struct bytes *schema)
{
    struct bytes personal = {0};
    describe_samples((struct inference){.doc = samples, .is_topic = true, .personal = &personal},
                     schema);
    bytes_free(&personal);
}
