/* Converts the text of one cell to JSON, by the kinds of value that its field allows. A text with
 * two readings is never resolved by probability (docs/how-to/http.md). */
#ifndef CSV_CELL_H
#define CSV_CELL_H

#include "base/bytes.h"
#include "base/value_place.h"

enum csv_date_order { CSV_DATES_UNKNOWN, CSV_DATES_DMY, CSV_DATES_MDY };

/* How the file is written. Zero: the user has not said. */
struct csv_notation {
    char separator;
    char decimal_mark;
    enum csv_date_order dates;
    char utc_offset[8];  /* "Z" or "+01:00" */
    bool expects_points; /* the file shows that 1.234 has a decimal point */
};

enum cell_status {
    CELL_OK,
    CELL_MISMATCH, /* it is not such a value, and nothing was appended */
    /* For these, one of the possible readings was appended: */
    CELL_NEEDS_DECIMAL,
    CELL_NEEDS_DATES,
    CELL_NEEDS_OFFSET,
    CELL_SHORTENED,     /* scientific notation has dropped digits */
    CELL_SEVERAL_KINDS, /* it can be read as text and as another kind that the field allows */
};

/* `kinds` is a set of place_kind. Appends the JSON to out. */
enum cell_status cell_convert(struct slice text, unsigned kinds,
                              const struct csv_notation *notation, struct bytes *out);
/* The same for a list in the notation of PostgreSQL or Python. */
enum cell_status cell_convert_list(struct slice text, unsigned item_kinds,
                                   const struct csv_notation *notation, struct bytes *out);
/* Returns a bit of its own for each word that programs write for a missing value, or else 0. */
unsigned cell_null_word(struct slice text);
enum { CELL_NULL_ESCAPE = 1 }; /* the bit of \N, which unlike NULL or NA is nobody's name */
/* Appends why a cell was not converted and what to do, as the rest of a sentence about it. */
void cell_explain(enum cell_status status, unsigned kinds, const struct csv_notation *notation,
                  struct bytes *out);
/* The kinds other than text that a cell suggests, for a column without a schema. */
unsigned cell_suggest_kinds(struct slice text);

/* These take a text without surrounding spaces. */
enum cell_status cell_read_number(struct slice text, unsigned kinds,
                                  const struct csv_notation *notation, struct bytes *out);
/* `kind` is one of PLACE_TIMES. */
enum cell_status cell_read_time(struct slice text, enum place_kind kind,
                                const struct csv_notation *notation, struct bytes *out);
/* The forms that would be text in a field that allows text: a date with the English name of its
 * month, 20260131, and a date with the time 00:00. */
enum cell_status cell_read_other_date(struct slice text, unsigned kinds,
                                      const struct csv_notation *notation, struct bytes *out);
/* Is it what a spreadsheet makes of a number of 12 to 20 digits, such as 4.00638E+12? */
bool cell_is_shortened(struct slice text);
/* The digits of a negative amount in the forms (12.50) and 12.50-, or else SLICE_NULL. */
struct slice cell_debit_amount(struct slice text);
/* Is it a number only if the decimal mark is a comma? */
bool cell_has_decimal_comma(struct slice text);
/* Reads a whole text such as "Z", "UTC", "+01:00", "-0500" or "+01". */
bool cell_read_offset(struct slice text, char out[8]);

#endif
