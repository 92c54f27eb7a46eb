/* The version and build ID of this program. */
#ifndef BASE_VERSION_H
#define BASE_VERSION_H

/* The release, such as "0.3.0". */
extern const char writ_version[];

/* What distinguishes two builds of one version; see deploy/build-id. It is empty in every program
 * but writ itself, so that a new commit does not relink the tests. */
extern const char writ_build[];

#endif
