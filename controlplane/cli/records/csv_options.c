#include "cli/records/csv_options.h"

int cli_csv_notation(const struct cli *c, struct csv_notation *out)
{
    const char *separator = cli_value(c, "separator"), *decimal = cli_value(c, "decimal");
    const char *dates = cli_value(c, "dates"), *offset = cli_value(c, "utc-offset");
    *out = (struct csv_notation){0};
    if (separator && strcmp(separator, "tab") == 0)
        separator = "\t";
    if (separator && (strlen(separator) != 1 || strchr("\"\r\n", separator[0]) ||
                      (unsigned char)separator[0] > '~'))
        return cli_usage(c, "--separator must be one character, such as ';', or the word tab");
    if (decimal && strcmp(decimal, "point") != 0 && strcmp(decimal, "comma") != 0)
        return cli_usage(c, "--decimal must be point or comma");
    if (dates && strcmp(dates, "dmy") != 0 && strcmp(dates, "mdy") != 0)
        return cli_usage(c, "--dates must be dmy or mdy");
    if (offset && !cell_read_offset(slice_str(offset), out->utc_offset))
        return cli_usage(c, "--utc-offset must be Z, or an offset such as +01:00");
    if (separator)
        out->separator = separator[0];
    if (decimal)
        out->decimal_mark = decimal[0] == 'c' ? ',' : '.';
    if (dates)
        out->dates = dates[0] == 'd' ? CSV_DATES_DMY : CSV_DATES_MDY;
    return 0;
}

void cli_tell_input_problems(const char *name, struct slice lines)
{
    for (const uint8_t *end; (end = slice_find(lines, '\n')) != NULL;) {
        struct slice line = slice_of(lines.p, (size_t)(end - lines.p));
        (void)fprintf(stderr, "writ: %s: %.*s\n", name, SLICE_FMT(line));
        lines = slice_from(lines, line.n + 1);
    }
}
