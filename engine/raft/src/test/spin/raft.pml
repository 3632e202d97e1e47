/*
 * Raft with follower commit (ADR 46): elections, crashes that lose unsynced writes, one change of
 * voters, reads, and optionally one rolled-back disk (ADR 45). The script "check" sets the bounds and
 * weakens the rules. With WITNESS, the model includes witness.pml.
 *
 * Abstractions, none of which hides a violation:
 *
 * - There are no channels. What a leader has sent in its term only grows, and a member may receive
 *   any part of it at any time. That covers loss, delay, duplication and reordering.
 * - An election is one step, in which the voters also sync their logs, because a vote is sent only
 *   when all earlier writes are durable.
 * - A member may apply the change of voters as soon as any member knows that it is committed, or
 *   at any later time.
 * - Only a read whose index is too low is tracked. It must never be confirmed.
 */

#ifndef MEMBERS
#define MEMBERS 3
#endif
/* Bit sets of the voters before and after the change. Other members are learners. */
#ifndef OLD_VOTERS
#define OLD_VOTERS 7
#endif
#ifndef NEW_VOTERS
#define NEW_VOTERS OLD_VOTERS
#endif

#ifndef ROLLBACKS
#define ROLLBACKS 0
#endif

/* A log holds the term of each entry in three bits. Indexes start at 1. */
#define PREFIX(log, k) ((log) & ((1 << (3 * (k))) - 1))
#define TERM_AT(log, k) (((log) >> (3 * ((k) - 1))) & 7)
#define LENGTH(log) (((log) > 0) + ((log) > 7) + ((log) > 63) + ((log) > 511))
#define LAST_TERM(log) ((log) == 0 -> 0 : TERM_AT(log, LENGTH(log)))
#define EXTENDS(log, prefix) (PREFIX(log, LENGTH(prefix)) == (prefix))
#define UP_TO_DATE(a, b) (LAST_TERM(a) * 8 + LENGTH(a) >= LAST_TERM(b) * 8 + LENGTH(b))

#define HAS(set, n) (((set) >> (n)) & 1)
#define COUNT(set) (HAS(set, 0) + HAS(set, 1) + HAS(set, 2) + HAS(set, 3))
#define VOTERS(n) (changed[n] -> NEW_VOTERS : OLD_VOTERS)
#define IS_QUORUM(set, n) (2 * COUNT((set) & VOTERS(n)) > COUNT(VOTERS(n)) || (alone[n] && HAS(set, n)))
#define REMOVES_PEER(n) (NEW_VOTERS == 1 << (n))
#define HAS_CHANGE(log) (changeIndex > 0 && TERM_AT(log, changeIndex) == changeTerm)
#define MAX(a, b) ((a) > (b) -> (a) : (b))

/* Each member's memory and disk. */
byte term[MEMBERS], diskTerm[MEMBERS];
short log[MEMBERS], diskLog[MEMBERS];
bool leads[MEMBERS];
bool changed[MEMBERS];

/*
 * Only with a witness: whether a member is a quorum by itself, whether a commit index that covers the
 * change is durable, and whether its volume is lost.
 */
bool alone[MEMBERS], saved[MEMBERS], lost[MEMBERS];

/* The entry that a leader has appended in order to free the witness record, or 0. */
byte barrier[MEMBERS];

/* What was sent in each term. */
typedef Term {
    byte leader;
    short entries;
    byte commit;
    byte announced;
    /* The number of entries that a removed member may receive. */
    byte toRemoved;
    byte acknowledged[MEMBERS];
}
/* In place of the acknowledgments, once the leader has stepped down. */
#define GONE 255
Term sent[TERMS + 1];
byte lastTerm;

byte changeTerm, changeIndex;

/* The longest log that any member has committed, and may have shown to a client. */
short committed;

/* The stale read: its leader's term, and the members that have confirmed that term since. */
byte readTerm, readConfirmations;

/* The member that was rolled back, plus 1, and the log below which it supports no candidate. */
byte rolledBack;
short floor;

/* The term that it led, and up to which index each member still acts on its announcements. */
byte fencedTerm, fence[MEMBERS];

hidden byte i, j;

inline commitTo(n, k) {
    /* State machine safety, and leader completeness for the leaders that already exist. */
    assert(EXTENDS(committed, PREFIX(log[n], k)) || EXTENDS(PREFIX(log[n], k), committed));
    for (i : term[n] + 1 .. lastTerm) {
        assert(EXTENDS(sent[i].entries, PREFIX(log[n], k)));
    }
    committed = MAX(committed, PREFIX(log[n], k));
}

/* Only acknowledgments of the leader's own entries can commit anything. */
inline sync(n) {
    diskTerm[n] = term[n];
    diskLog[n] = log[n];
    if
    :: term[n] > 0 && LAST_TERM(log[n]) == term[n] && sent[term[n]].acknowledged[0] != GONE ->
        sent[term[n]].acknowledged[n] = LENGTH(log[n])
    :: else
    fi
}

/* Also forgets what only the leader would have read, which merges equivalent states. */
inline stepDown(n) {
    if
    :: leads[n] ->
        leads[n] = false;
        barrier[n] = 0;
        sent[term[n]].commit = 0;
        for (j : 0 .. MEMBERS - 1) {
            sent[term[n]].acknowledged[j] = GONE
        }
        if
        :: readTerm == term[n] -> readTerm = 0; readConfirmations = 0
        :: else
        fi
    :: else
    fi
}

/* Omits unsynced writes and follower commit, so that a witness can be checked with three members. */
#ifdef SYNCHRONOUS
#define AFTER_WRITE(n) sync(n)
#else
#define AFTER_WRITE(n) skip
#endif

/* A leader stops replicating to a member once it has applied its removal. Only a witness relies on that. */
inline publish(n) {
    sent[term[n]].entries = log[n];
#ifdef WITNESS
    sent[term[n]].toRemoved = (changed[n] || !(OLD_VOTERS & ~NEW_VOTERS) -> sent[term[n]].toRemoved : LENGTH(log[n]))
#endif
}

inline append(n) {
    log[n] = log[n] | (term[n] << (3 * LENGTH(log[n])));
    AFTER_WRITE(n);
    publish(n)
}

#ifdef WITNESS
#include "witness.pml"
#define IS_SENT(n, t, k) (!lost[n] && (HAS(NEW_VOTERS, n) || k <= sent[t].toRemoved))
#else
#define IS_SENT(n, t, k) true
#endif

#define GRANTS(n, m, votes) (!HAS(votes, m) \
    || (m < MEMBERS && (m == n || !(lost[n] || lost[m % MEMBERS])) \
        && UP_TO_DATE(log[n], log[m % MEMBERS]) && (rolledBack != m + 1 || UP_TO_DATE(log[n], floor))))

#define ELECT(n, votes) \
    :: d_step { \
        !leads[n] && HAS(VOTERS(n), n) && HAS(votes, n) && IS_QUORUM(votes, n) \
            && ((votes) & ~VOTERS(n)) == 0 \
            && GRANTS(n, 0, votes) && GRANTS(n, 1, votes) && GRANTS(n, 2, votes) && GRANTS(n, 3, votes) -> \
        elect(n, votes) \
    }

inline elect(n, votes) {
    assert(EXTENDS(log[n], committed));
    /* Without another voter, nothing else keeps a member from reusing a term. */
    assert(votes != 1 << n || term[n] == lastTerm);
    lastTerm++;
    for (i : 0 .. MEMBERS - 1) {
        if
        :: HAS(votes, i) -> stepDown(i); term[i] = lastTerm; sync(i)
        :: else
        fi
    }
    leads[n] = true;
    sent[lastTerm].leader = n;
    publish(n)
}

/* Receives the first k entries of the leader of term t. */
#define RECEIVE(n, t, k) \
    :: d_step { \
        t <= lastTerm && term[n] <= t && sent[t].leader != n && k <= LENGTH(sent[t].entries) && IS_SENT(n, t, k) \
            && (term[n] < t || PREFIX(log[n], k) != PREFIX(sent[t].entries, k)) -> \
        stepDown(n); \
        alone[n] = false; \
        term[n] = t; \
        log[n] = (PREFIX(log[n], k) == PREFIX(sent[t].entries, k) -> log[n] : PREFIX(sent[t].entries, k)); \
        AFTER_WRITE(n) \
    }
#define RECEIVE_ANY(n, t) RECEIVE(n, t, 0) RECEIVE(n, t, 1) RECEIVE(n, t, 2) RECEIVE(n, t, 3)

#define ACKNOWLEDGED(n, m, k) (m < MEMBERS && sent[term[n]].acknowledged[m % MEMBERS] >= k -> 1 << m : 0)

/* The standard rule (Raft paper, section 5.4.2). */
#define LEADER_COMMIT(n, k) \
    :: d_step { \
        leads[n] && k > sent[term[n]].commit && TERM_AT(log[n], k) == term[n] \
            && IS_QUORUM(ACKNOWLEDGED(n, 0, k) | ACKNOWLEDGED(n, 1, k) | ACKNOWLEDGED(n, 2, k) | ACKNOWLEDGED(n, 3, k), n) -> \
        sent[term[n]].commit = k; \
        commitTo(n, k) \
    }

/* ---- The rules of ADR 46, and their weakened forms. */

#ifdef ANNOUNCE_UNSYNCED
#define DURABLE_INDEX(n) LENGTH(log[n])
#else
#define DURABLE_INDEX(n) LENGTH(diskLog[n])
#endif

#ifdef ANY_NUMBER_OF_VOTERS
#define MAY_ANNOUNCE(n) (changed[n] || !HAS_CHANGE(log[n]))
#else
#define MAY_ANNOUNCE(n) ((changed[n] || !HAS_CHANGE(log[n])) && HAS(VOTERS(n), n) && COUNT(VOTERS(n)) <= 3)
#endif

#define MAY_HAVE_APPLIED_CHANGE(t) (HAS_CHANGE(committed) && HAS_CHANGE(sent[t].entries))
#ifdef ANNOUNCE_TO_LEARNERS
#define IS_TOLD(n) true
#else
#define IS_TOLD(n) (HAS(OLD_VOTERS, n) || (HAS(NEW_VOTERS, n) && MAY_HAVE_APPLIED_CHANGE(term[n])))
#endif

#ifdef COMMIT_UNSYNCED
#define IS_DURABLE(n, k) true
#else
#define IS_DURABLE(n, k) (PREFIX(diskLog[n], k) == PREFIX(log[n], k))
#endif

#ifdef COMMIT_ANY_TERM
#define IS_CURRENT(n, k) (TERM_AT(log[n], k) > 0)
#else
#define IS_CURRENT(n, k) (TERM_AT(log[n], k) == term[n])
#endif

#ifdef KEEP_ANNOUNCEMENT
#define ANNOUNCED(n) MAX(sent[term[n]].announced, sent[term[n] - 1].announced)
#else
#define ANNOUNCED(n) sent[term[n]].announced
#endif

#ifdef READ_AT_COMMIT_INDEX
#define READ_INDEX(n) sent[term[n]].commit
#else
#define READ_INDEX(n) MAX(sent[term[n]].commit, sent[term[n]].announced)
#endif

/* A leader announces nothing to a member that has not acknowledged anything in its term. */
#ifdef NO_FENCE
#define FENCE(n) (term[n] < fencedTerm -> 0 : ENTRIES)
#else
#define FENCE(n) (LAST_TERM(log[n]) == fencedTerm -> LENGTH(log[n]) : 0)
#endif

/* Loses all but k entries. The other members report their logs at once, which is the worst case. */
#define ROLL_BACK(n, k) \
    :: d_step { \
        ROLLBACKS && rolledBack == 0 && k < LENGTH(diskLog[n]) -> \
        rollBack(n, k) \
    }

inline rollBack(n, k) {
    rolledBack = n + 1;
    fencedTerm = (sent[term[n]].leader == n -> term[n] : 0);
    stepDown(n);
    for (i : 0 .. MEMBERS - 1) {
        floor = (i != n && UP_TO_DATE(log[i], floor) -> log[i] : floor);
        fence[i] = (fencedTerm > 0 -> FENCE(i) : 0)
    }
    diskLog[n] = PREFIX(diskLog[n], k);
    log[n] = diskLog[n];
}

#define FOLLOWER_COMMIT(n, k) \
    :: d_step { \
        term[n] > 0 && sent[term[n]].leader != n && IS_TOLD(n) \
            && k <= ANNOUNCED(n) && IS_CURRENT(n, k) && IS_DURABLE(n, k) \
            && (term[n] != fencedTerm || k <= fence[n]) -> \
        commitTo(n, k) \
    }

active [MEMBERS] proctype member() {
end:
    do
    /* The first leader is member 0, by symmetry. */
    :: d_step { lastTerm == 0 && _pid == 0 && !lost[0] && !lost[1] -> elect(_pid, 3) }
    :: atomic {
        lastTerm > 0 && lastTerm < TERMS ->
        if
        ELECT(_pid, 1) ELECT(_pid, 2) ELECT(_pid, 3) ELECT(_pid, 5) ELECT(_pid, 6)
        ELECT(_pid, 7) ELECT(_pid, 11) ELECT(_pid, 13) ELECT(_pid, 14)
        :: else
        fi
    }

    /* Appends an entry. It is sent before it is durable. */
    :: d_step { leads[_pid] && LENGTH(log[_pid]) < ENTRIES -> append(_pid) }
    /* Appends the change of voters. */
    :: d_step {
        (leads[_pid] && LENGTH(log[_pid]) < ENTRIES && NEW_VOTERS != OLD_VOTERS && changeIndex == 0
            && (!alone[_pid] || REMOVES_PEER(_pid))) ->
        append(_pid);
        changeTerm = term[_pid];
        changeIndex = LENGTH(log[_pid])
    }
    :: d_step {
        !changed[_pid] && HAS_CHANGE(committed) && HAS_CHANGE(diskLog[_pid]) ->
        changed[_pid] = true;
#ifdef WITNESS
        forgetClaim(_pid);
#endif
        if
        :: !HAS(NEW_VOTERS, _pid) -> stepDown(_pid)
        :: else
        fi
    }

    RECEIVE_ANY(_pid, 1) RECEIVE_ANY(_pid, 2) RECEIVE_ANY(_pid, 3) RECEIVE_ANY(_pid, 4)
    :: d_step { diskTerm[_pid] != term[_pid] || diskLog[_pid] != log[_pid] -> sync(_pid) }

    /* Crashes and restarts. */
    :: d_step {
        stepDown(_pid);
        term[_pid] = diskTerm[_pid];
        log[_pid] = diskLog[_pid];
        changed[_pid] = saved[_pid];
#ifdef WITNESS
        forgetClaim(_pid);
#endif
        fence[_pid] = 0
    }
    ROLL_BACK(_pid, 0) ROLL_BACK(_pid, 1)

    LEADER_COMMIT(_pid, 1) LEADER_COMMIT(_pid, 2) LEADER_COMMIT(_pid, 3)
#ifndef SYNCHRONOUS
    :: d_step { leads[_pid] && MAY_ANNOUNCE(_pid) -> sent[term[_pid]].announced = DURABLE_INDEX(_pid) }
    FOLLOWER_COMMIT(_pid, 1) FOLLOWER_COMMIT(_pid, 2) FOLLOWER_COMMIT(_pid, 3)
#endif

    /* A leader that has committed in its term assigns an index that misses a committed entry. */
    :: d_step {
        readTerm == 0 && leads[_pid] && sent[term[_pid]].commit > 0 && READ_INDEX(_pid) < LENGTH(committed) ->
        readTerm = term[_pid]
    }
    :: d_step { readTerm > 0 && term[_pid] == readTerm -> readConfirmations = readConfirmations | (1 << _pid) }
    :: d_step { leads[_pid] && term[_pid] == readTerm -> assert(!IS_QUORUM(readConfirmations, _pid)) }

#ifdef WITNESS
    :: d_step { COUNT(NEW_VOTERS) == 2 && changed[_pid] -> saved[_pid] = true }
    WITNESS_STEPS(_pid)
#endif
    od
}
