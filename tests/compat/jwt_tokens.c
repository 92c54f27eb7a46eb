/* Answers about tokens for jwt_tokens.py: jwt_tokens KEYS NOW_S; a token a line on standard input.
 * A line of the answer is the principal, or "-" and why not. */
#include "base/bytes.h"
#include "jwt/jwt.h"

#include <stdio.h>
#include <stdlib.h>

static struct jwt_rules *rules_of(const char *path)
{
    struct jwt_terms terms = {.issuer = "https://issuer",
                              .audience = "writ",
                              .claim = "sub",
                              .scope = "",
                              .clock_skew_ms = 0};
    struct bytes text = {0};
    struct jwt_keys *keys = NULL;
    struct err err = {0};
    FILE *f = fopen(path, "rb");
    bytes_reserve(&text, JWT_KEYS_MAX_BYTES);
    text.n = f != NULL ? fread(text.p, 1, JWT_KEYS_MAX_BYTES, f) : 0;
    if (jwt_keys_read(bytes_slice(&text), &keys, &err) != 0)
        (void)fprintf(stderr, "%s: %s\n", path, err.msg);
    bytes_free(&text);
    if (f != NULL)
        (void)fclose(f);
    return keys != NULL ? jwt_rules_new(&terms, keys) : NULL;
}

int main(int argc, char **argv)
{
    struct jwt_rules *rules = argc == 3 ? rules_of(argv[1]) : NULL;
    char *line = NULL;
    size_t cap = 0;
    ssize_t n;
    if (rules == NULL)
        return 2;
    int64_t now_ms = strtoll(argv[2], NULL, 10) * 1000;
    while ((n = getline(&line, &cap, stdin)) > 0) {
        struct jwt_who who;
        struct err err = {0};
        struct slice token = slice_of(line, (size_t)n - (line[n - 1] == '\n'));
        if (jwt_verify(rules, token, now_ms, &who, &err) == 0)
            (void)puts(who.principal);
        else
            (void)printf("- %s\n", err.msg);
    }
    free(line);
    jwt_rules_drop(rules);
    return 0;
}
