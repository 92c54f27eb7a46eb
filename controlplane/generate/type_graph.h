/* Identifies types that refer to each other by all that they reach. */
#ifndef GENERATE_TYPE_GRAPH_H
#define GENERATE_TYPE_GRAPH_H

#include <stddef.h>
#include <stdint.h>

struct type_vertex {
    uint64_t own_hash;
    size_t uses_from, uses_to; /* its part of the list of uses */
    uint64_t hash;             /* the result: of this type, and of all that it reaches */
};

/* `use` has the indexes of the types that each type refers to. Takes linear time, also with cycles.
 * The order of the types and of their uses does not affect the hashes. */
void type_graph_hash(struct type_vertex *type, size_t n, const uint32_t *use);

#endif
