/* Bugs that the linker puts in front of the difference in access, to show that the model finds
 * them. */
#ifndef TEST_APPROVALS_PLANTS_H
#define TEST_APPROVALS_PLANTS_H

enum plant {
    PLANT_NONE,
    PLANT_DENY_ENDS,      /* the end of a deny is no gain */
    PLANT_NEW_TOPIC,      /* a webhook gets no personal data from a topic that is created with it */
    PLANT_FURTHER_WRITER, /* a principal that is added to a Producer gains nothing */
};

void plant_set(enum plant plant);

#endif
