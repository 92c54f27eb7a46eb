#include "doctor/edition_note.h"

#include "catalogue/restore/saved_secrets.h"
#include "policy/editions/edition.h"

static const char *note_of_secrets(const struct view *v)
{
    return view_backup_lacks_secrets(v) && !edition_has(v->edition, EDITION_SAVES_SECRETS)
               ? ". The last backup lacks secrets of pseudonyms, webhooks or links; add --secrets "
                 "and --passphrase-file to its job"
               : "";
}

const char *edition_note(const struct view *v, struct arena *a)
{
    if (v->edition < EDITION_LAST)
        return arena_printf(a,
                            "the cluster does not have edition %d, which makes the safe behaviour "
                            "the default; see writ upgrade --help%s",
                            EDITION_LAST, note_of_secrets(v));
    for (size_t i = 0; i < v->topics_n; i++) {
        const struct view_topic *t = view_topic_at(v, i);
        if (t->contract && t->contract->edition < EDITION_LAST)
            return arena_printf(a,
                                "some topics keep their earlier defaults; add edition: %d to their "
                                "contracts, and see with writ plan what that changes",
                                EDITION_LAST);
    }
    return NULL;
}
