/* The subjects of the request Site (def/site.def). */
#ifndef WIRE_SITE_H
#define WIRE_SITE_H

enum wire_site_subject {
    WIRE_SITE_ROLE,
    WIRE_SITE_CATALOGUE,
    WIRE_SITE_AUDIT,
    WIRE_SITE_ENDS,
    WIRE_SITE_CUTS,
    WIRE_SITE_COORDINATORS, /* as WIRE_SITE_ENDS, but only for __consumer_offsets */
    WIRE_SITE_HISTORIES,
    WIRE_SITE_ERASURES,        /* catalogue/erasure/erasure_site.h */
    WIRE_SITE_ERASURE_UPDATES, /* likewise */
    WIRE_SITE_LEASE,           /* asks the primary for one: catalogue/standby/site_lease.h */
    WIRE_SITE_LEASE_HELD,      /* from the node itself: when its lease ends, on the boot clock */
    WIRE_SITE_ADDRESSES = 16,  /* catalogue/standby/site_addresses.h */
    WIRE_SITE_CHECKPOINT,      /* from its own site: catalogue/standby/checkpoint.h */
    WIRE_SITE_SURVIVORS,       /* likewise, for a failover */
    WIRE_SITE_BACKUPS,         /* catalogue/restore/backup_locations.h */
};

/* The page of a response about WIRE_SITE_CUTS if the failover splits no transaction. */
#define WIRE_SITE_CUTS_ARE_EXACT "exact"

#endif
