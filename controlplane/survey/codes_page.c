/* Prints the table of findings in docs/how-to/survey.md. */
#include <stdio.h>

int main(void)
{
    (void)puts("| Code | Meaning |\n|---|---|");
#define SURVEY_CODE(symbol, code, level, unit, title, consequence)                                 \
    (void)puts("| `" code "` | " title ". |");
#include "survey/codes.def"
    return 0;
}
