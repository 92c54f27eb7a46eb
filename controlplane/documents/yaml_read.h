/* A YAML stream -> documents as JSON text. */
#ifndef DOCUMENTS_YAML_READ_H
#define DOCUMENTS_YAML_READ_H

#include "base/bytes.h"
#include "base/err.h"

/* Called for each document that is not empty, with its JSON. line[i] is where the i-th node of the
 * tape stands that base/json makes of it (names too), from 1. A result other than 0 ends the
 * reading and is returned. */
typedef int (*yaml_document)(void *arg, struct slice json, const uint32_t *line, struct err *err);

/* Anchors and aliases are followed within DOCUMENTS_YAML_NODES_MAX values and
 * DOCUMENTS_YAML_DEPTH_MAX levels; merge keys, tags of one's own and keys that are not texts are
 * refused. So are yes, no, on and off where a schema or an example may mean the words. Messages
 * begin with name:line. */
int yaml_read(const char *name, struct slice text, yaml_document each, void *arg, struct err *err);

/* The same for a schema in a file of its own. Like a document that has the key `asyncapi`, it is
 * written for other tools: merge keys are allowed, and those four words are strings in its data, as
 * in YAML 1.2. */
int yaml_read_schema(const char *name, struct slice text, yaml_document each, void *arg,
                     struct err *err);

/* yaml_pairs.c. JSON writes a character above U+FFFF as two escapes ("\ud83d\ude00", as Python and
 * Java do), which libyaml refuses. Before it reads, each pair is replaced by two escapes of private
 * characters, equally long; afterwards a scalar gets the character, or where it was no escape its
 * text back. False: nothing was replaced. */
bool yaml_pairs_hide(struct slice text, struct bytes *out);
void yaml_pairs_show(struct slice scalar, bool double_quoted, struct bytes *out);

#endif
