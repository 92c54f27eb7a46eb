#include "routes/parameter.h"

#include "base/check.h"
#include "base/codec.h"
#include "policy/access/access.h"
#include "policy/limits.h"
#include "policy/verdict.h"
#include "routes/limits.h"

#define NUMBER_MAX INT64_C(999999999999999999)

#define WORDS(...) ((const char *const[]){__VA_ARGS__})
#define CHOICES(...)                                                                               \
    .choices = WORDS(__VA_ARGS__), .choices_n = sizeof WORDS(__VA_ARGS__) / sizeof(char *)
#define CODE_NAME(symbol, code, cause, remedy) code,
#define TRUE_OR_FALSE                          CHOICES("true", "false")

static const struct parameter parameters[] = {
#define PARAMETER(id, name_, type_, ...)                                                           \
    [PARAM_##id] = {.name = name_, .type = PARAMETER_##type_, .about = __VA_ARGS__},
#include "routes/admin_parameters.def"
#include "routes/event_parameters.def"
#undef PARAMETER
};

const struct parameter *parameter_of(enum parameter_id id)
{
    ASSERT(id < sizeof parameters / sizeof *parameters && parameters[id].name);
    return &parameters[id];
}

enum parameter_id parameter_find(const enum parameter_id *list, struct slice name)
{
    while (*list && (parameters[*list].in != PARAMETER_IN_QUERY ||
                     !slice_eq_str(name, parameters[*list].name)))
        list++;
    return *list;
}

const char *parameter_names(const enum parameter_id *list, struct arena *a)
{
    const char *text = "";
    for (; *list; list++)
        if (parameters[*list].in == PARAMETER_IN_QUERY)
            text = arena_printf(a, "%s %s", text, parameters[*list].name);
    return *text ? text + 1 : "none";
}

int64_t parameter_choice(enum parameter_id id, struct slice text)
{
    for (size_t i = 0; i < parameters[id].choices_n; i++)
        if (slice_eq_str(text, parameters[id].choices[i]))
            return (int64_t)i;
    return -1;
}

const char *parameter_choices(enum parameter_id id, const char *separator, struct arena *a)
{
    const char *text = "";
    for (size_t i = 0; i < parameters[id].choices_n; i++)
        text = arena_printf(a, "%s%s%s", text, i ? separator : "", parameters[id].choices[i]);
    return text;
}

static int reject_value(enum parameter_id id, struct err *err)
{
    const struct parameter *p = &parameters[id];
    long long least = p->least, most = p->most;
    struct arena a;
    if (p->invalid)
        return err_set(err, ERR_INVALID, "%s", p->invalid);
    if (p->type == PARAMETER_TIME)
        return err_set(err, ERR_INVALID, "%s must be an RFC 3339 time", p->name);
    if (p->type == PARAMETER_DURATION)
        return err_set(err, ERR_INVALID, "%s must be a duration from %llds to %llds, such as 10s",
                       p->name, least / 1000, most / 1000);
    if (p->type == PARAMETER_INT && most)
        return err_set(err, ERR_INVALID, "%s must be a number from %lld to %lld", p->name, least,
                       most);
    if (p->type == PARAMETER_INT)
        return err_set(err, ERR_INVALID, "%s must be a whole number, %lld or more", p->name, least);
    arena_init(&a, 0);
    err_set(err, ERR_INVALID, "%s must be %s", p->name, parameter_choices(id, " or ", &a));
    arena_free(&a);
    return ERR_INVALID;
}

int parameter_parse(enum parameter_id id, struct slice text, int64_t *out, struct err *err)
{
    const struct parameter *p = parameter_of(id);
    int64_t v = -1;
    if (slice_eq_str(text, "True") || slice_eq_str(text, "False")) /* from Python and .NET */
        text = slice_str(text.p[0] == 'T' ? "true" : "false");
    switch (p->type) {
    case PARAMETER_TEXT:
    case PARAMETER_TEXTS:
        return 0;
    case PARAMETER_TIME:
        return time_parse(text, out) ? 0 : reject_value(id, err);
    case PARAMETER_INT:
        v = slice_to_int(text, INT64_MAX);
        break;
    case PARAMETER_BOOL:
        if (text.n == 0 || parameter_choice(id, text) >= 0)
            v = !slice_eq_str(text, "false");
        break;
    case PARAMETER_CHOICE:
        v = parameter_choice(id, text);
        break;
    case PARAMETER_DURATION:
        v = slice_to_int(text, INT32_MAX) * 1000;
        if (v < 0 && !duration_parse(text, &v))
            v = -1;
        break;
    }
    if (v < p->least || v > (p->most ? p->most : NUMBER_MAX))
        return reject_value(id, err);
    *out = v;
    return 0;
}
