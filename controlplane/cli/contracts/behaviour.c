#include "cli/contracts/contracts.h"

#include "base/json.h"
#include "policy/editions/behaviour.h"

#include <stdio.h>

void cli_tell_behaviour(struct slice response)
{
    struct json_doc doc = {0};
    struct bytes list = {0};
    uint32_t options =
        json_parse(&doc, response, NULL, NULL) == 0 ? json_get(&doc, 0, "behaviour") : JSON_NONE;
    for (enum behaviour b = 0; b < BEHAVIOURS; b++) {
        const char *word = behaviour_word(b, BEHAVIOUR_EARLIER);
        if (json_string_is(&doc, json_get(&doc, options, behaviour_name(b)), slice_str(word)))
            bytes_printf(&list, "%s%s=%s", list.n > 0 ? ", " : "", behaviour_name(b), word);
    }
    if (list.n > 0)
        (void)fprintf(stderr, "Note: these options give the results of release 0.3.0: %s.\n",
                      bytes_cstr(&list));
    bytes_free(&list);
    json_free(&doc);
}
