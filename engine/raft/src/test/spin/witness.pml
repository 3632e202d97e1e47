/*
 * Extends raft.pml with a witness (ADR 48), for whichever of its configurations has two voters. The
 * store delays writes without bound, loses responses, and applies writes whose caller has given up
 * or crashed. One member may lose its volume.
 *
 * Abstractions, none of which hides a violation:
 *
 * - There are no versions. A write on an outdated version has no effect, so members decide on the
 *   current value, and each write that takes effect cancels all others.
 * - An enrollment takes effect at once. A member that may enroll could still do so at any later time.
 * - There are no timeouts. A member may do whatever the rules allow, at any time.
 */

#define ABSENT 0
#define ENROLLING(n) (1 + (n))
#define ENROLLED 3
#define FREE 4
#define HELD(n) (5 + (n))

#ifndef LOST_VOLUMES
#define LOST_VOLUMES 0
#endif

/* With FREE, the model starts after the enrollment, or with the record of an earlier configuration. */
#ifndef FIRST_RECORD
#define FIRST_RECORD ABSENT
#endif
byte record = FIRST_RECORD;

/* The values of the writes that can still take effect, as a bit set. */
byte inFlight;

/* Whether the last write of a member's process is a claim, and whether that has been confirmed. */
bool claiming[MEMBERS], confirmed[MEMBERS];

#ifdef NAME_WITHOUT_DIRECTORIES
#define FINDS_RECORD(n) true
#else
#define FINDS_RECORD(n) !lost[n]
#endif
#define USES_WITNESS(n) (COUNT(VOTERS(n)) == 2 && HAS(VOTERS(n), n) && FINDS_RECORD(n))

#ifdef IGNORE_PENDING_CHANGE
#define MAY_ACT_ALONE(n) true
#else
#define MAY_ACT_ALONE(n) (changed[n] || !HAS_CHANGE(log[n]) || REMOVES_PEER(n))
#endif

#ifdef ENROLL_UNSAVED
#define MAY_ENROLL(n) true
#else
#define MAY_ENROLL(n) (changed[n] == saved[n])
#endif

#ifdef RELEASE_EARLY
#define IS_ON_BOTH(n) true
#else
#define IS_ON_BOTH(n) (sent[term[n]].commit >= barrier[n])
#endif

#define FOLLOWS_PEER(n) (term[n] > 0 && sent[term[n]].leader != n)
/* A free record is rewritten to update its log position, which timeline.pml models. */
#define MAY_FREE(n) (record == HELD(n) || record == ENROLLED || record == FREE)

inline forgetClaim(n) {
    claiming[n] = false;
    confirmed[n] = false;
    alone[n] = false;
    barrier[n] = 0
}

inline write(n, value) {
    forgetClaim(n);
    inFlight = inFlight | (1 << (value))
}

#define TAKE_EFFECT(value) \
    :: d_step { \
        HAS(inFlight, value) -> \
        record = value; \
        inFlight = 0; \
        confirmed[0] = confirmed[0] || (claiming[0] && value == HELD(0)); \
        confirmed[1] = confirmed[1] || (claiming[1] && value == HELD(1)); \
        claiming[0] = false; claiming[1] = false; \
        barrier[0] = 0; barrier[1] = 0 \
    }

#ifdef ACT_ON_READ
#define HAS_RIGHT(n) (record == HELD(n))
#else
#define HAS_RIGHT(n) confirmed[n]
#endif

#ifdef STAY_ALONE
#define STAYS_ALONE(n) alone[n]
#else
#define STAYS_ALONE(n) false
#endif

/* An old acknowledgment may stand in for that of a new entry. */
#ifdef NO_NEW_ENTRY
#define NEW_ENTRIES 0
#else
#define NEW_ENTRIES 1
#endif

#define WITNESS_STEPS(n) \
    :: d_step { USES_WITNESS(n) && MAY_ENROLL(n) && record == ABSENT -> record = ENROLLING(n) } \
    :: d_step { USES_WITNESS(n) && MAY_ENROLL(n) && record == ENROLLING(1 - n) -> record = ENROLLED } \
    :: d_step { \
        USES_WITNESS(n) && (record == FREE || record == HELD(n)) -> \
        write(n, HELD(n)); \
        claiming[n] = true \
    } \
    :: d_step { USES_WITNESS(n) && HAS_RIGHT(n) && MAY_ACT_ALONE(n) -> alone[n] = true; barrier[n] = 0 } \
    :: d_step { alone[n] -> alone[n] = false } \
    /* So is a claim, which stays in force meanwhile. */ \
    :: d_step { confirmed[n] && record == HELD(n) -> inFlight = inFlight | (1 << HELD(n)) } \
    :: d_step { \
        USES_WITNESS(n) && MAY_FREE(n) && leads[n] && LENGTH(log[n]) + NEW_ENTRIES <= ENTRIES -> \
        alone[n] = STAYS_ALONE(n); \
        if :: NEW_ENTRIES -> append(n) :: else fi; \
        barrier[n] = LENGTH(log[n]) \
    } \
    :: d_step { USES_WITNESS(n) && barrier[n] > 0 && IS_ON_BOTH(n) -> write(n, FREE) } \
    :: d_step { USES_WITNESS(n) && record == HELD(n) && FOLLOWS_PEER(n) -> write(n, FREE) } \
    /* Its peer refuses the new directory (ADR 41). */ \
    :: d_step { \
        LOST_VOLUMES && !lost[0] && !lost[1] -> \
        stepDown(n); \
        forgetClaim(n); \
        lost[n] = true; \
        term[n] = 0; diskTerm[n] = 0; log[n] = 0; diskLog[n] = 0; changed[n] = false; saved[n] = false \
    } \
    TAKE_EFFECT(FREE) TAKE_EFFECT(HELD(0)) TAKE_EFFECT(HELD(1))
