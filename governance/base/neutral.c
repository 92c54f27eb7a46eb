#include "base/neutral.h"

/* Validators of email addresses reject the domain .invalid. */
struct slice neutral_json(struct slice format)
{
    static const char *const neutral[][2] = {{"date", "\"1970-01-01\""},
                                             {"time", "\"00:00:00Z\""},
                                             {"date-time", "\"1970-01-01T00:00:00Z\""},
                                             {"duration", "\"PT0S\""},
                                             {"uuid", "\"00000000-0000-0000-0000-000000000000\""},
                                             {"email", "\"masked@example.com\""},
                                             {"idn-email", "\"masked@example.com\""},
                                             {"hostname", "\"example.invalid\""},
                                             {"idn-hostname", "\"example.invalid\""},
                                             {"uri", "\"https://example.invalid/\""},
                                             {"iri", "\"https://example.invalid/\""},
                                             {"ipv4", "\"0.0.0.0\""},
                                             {"ipv6", "\"::\""},
                                             {"relative-json-pointer", "\"0\""},
                                             /* Those of pydantic and msgspec. */
                                             {"name-email", "\"masked@example.com\""},
                                             {"decimal", "\"0\""},
                                             {"uuid1", "\"00000000-0000-1000-8000-000000000000\""},
                                             {"uuid3", "\"00000000-0000-3000-8000-000000000000\""},
                                             {"uuid4", "\"00000000-0000-4000-8000-000000000000\""},
                                             {"uuid5", "\"00000000-0000-5000-8000-000000000000\""},
                                             {"uuid6", "\"00000000-0000-6000-8000-000000000000\""},
                                             {"uuid7", "\"00000000-0000-7000-8000-000000000000\""},
                                             {"uuid8", "\"00000000-0000-8000-8000-000000000000\""},
                                             {"ipvanyaddress", "\"0.0.0.0\""},
                                             {"ipvanynetwork", "\"0.0.0.0/0\""},
                                             {"ipvanyinterface", "\"0.0.0.0/0\""},
                                             {"ipv4network", "\"0.0.0.0/0\""},
                                             {"ipv4interface", "\"0.0.0.0/0\""},
                                             {"ipv6network", "\"::/0\""},
                                             {"ipv6interface", "\"::/0\""},
                                             /* Those of NJsonSchema and mashumaro. */
                                             {"guid", "\"00000000-0000-0000-0000-000000000000\""},
                                             {"time-span", "\"00:00:00\""},
                                             {"time-zone", "\"UTC\""},
                                             {"fraction", "\"0\""}};
    for (size_t i = 0; i < sizeof neutral / sizeof *neutral; i++)
        if (slice_eq_str(format, neutral[i][0]))
            return slice_str(neutral[i][1]);
    return SLICE_NULL;
}
