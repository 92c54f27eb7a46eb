/* The owner of the files that a process of root creates. */
#ifndef OS_OWNER_H
#define OS_OWNER_H

/* If root calls this, the files that it creates from now on belong to the owner of `file` in
 * `directory` or, if there is no such file, to the owner of the directory. The process keeps its
 * privileges, so it can still open everything that it could open before. It changes nothing if the
 * privileges do not suffice for that. Call it before any thread is started. */
void owner_adopt(const char *directory, const char *file);

#endif
