/* The values of policy.deletion_approval, from weaker to stronger; -1: unset, 0: none. */
#ifndef POLICY_APPROVAL_H
#define POLICY_APPROVAL_H

enum { APPROVAL_SECOND = 1, APPROVAL_INDEPENDENT = 2 };

#endif
