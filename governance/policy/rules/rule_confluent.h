/* The tests of strings that Confluent's executors add to CEL, for `dialect: confluent`. */
#ifndef POLICY_RULE_CONFLUENT_H
#define POLICY_RULE_CONFLUENT_H

#include "cel/function.h"

extern const struct cel_overloads rule_confluent_functions;

#endif
