/* The order of two values as a bit. An operator is the set of orders for which it is true, and NaN
 * has none of them. Internal to the module. */
#ifndef CEL_ORDER_H
#define CEL_ORDER_H

enum { ORDER_LESS = 1, ORDER_EQUAL = 2, ORDER_GREATER = 4 };
#define ORDER_OF(a, b)                                                                             \
    (((a) < (b)) * ORDER_LESS | ((a) == (b)) * ORDER_EQUAL | ((a) > (b)) * ORDER_GREATER)

#endif
