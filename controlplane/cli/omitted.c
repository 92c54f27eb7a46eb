#include "cli/omitted.h"

#include "base/json.h"

#include <stdio.h>

void omitted_print(struct omissions *o)
{
    struct bytes text = {0};
    omissions_describe(o, &text);
    (void)fflush(stdout);
    (void)fputs(bytes_cstr(&text), stderr);
    bytes_free(&text);
    omissions_free(o);
}

void omitted_print_of_plan(struct slice response)
{
    struct json_doc doc = {0};
    struct omissions o = {0};
    if (json_parse(&doc, response, &(struct json_limits){.max_depth = 128}, NULL) == 0)
        omissions_read(&o, &doc, 0);
    omitted_print(&o);
    json_free(&doc);
}
