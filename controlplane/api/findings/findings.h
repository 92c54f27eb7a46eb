/* The routes of writ doctor (routes.def). */
#ifndef API_FINDINGS_H
#define API_FINDINGS_H

#include "api/bodies.h"
#include "api/visible.h"
#include "doctor/finding.h"

/* With scope=node, and only for another node, it responds with the node's report. */
#define API_FINDINGS_PATH "/v1/findings"

/* May the viewer know the findings of this object? */
bool api_sees_finding_object(struct viewer *s, enum finding_object kind, struct slice name);

#endif
