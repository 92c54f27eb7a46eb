/* Access control in the simulated cluster. */
#ifndef HARNESS_GUEST_H
#define HARNESS_GUEST_H

#include "harness/cluster_impl.h"

/* The Grant, for quoted(), that lets the clients of all workloads go on. It gives no clearance. */
#define ACCESS_FOR_ALL                                                                             \
    "{'kind':'Grant','name':'all','principals':['anonymous','alice'],'role':'administrator'}"

/* Returns true if access control is on. Otherwise it requests the next step towards that. */
bool access_turn_on(struct cluster *c);

#endif
