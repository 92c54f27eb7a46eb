/* The job that passes the pages of the primary's catalogue to a standby's controller. */
#ifndef MIRROR_FOLLOW_CATALOGUE_H
#define MIRROR_FOLLOW_CATALOGUE_H

#include "mirror/job.h"

struct job *follow_catalogue_new(struct link_run *run);

#endif
