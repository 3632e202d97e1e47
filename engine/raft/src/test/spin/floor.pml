/*
 * The election floor's rule for a copy that waits (ADR 45, RollbackGuard.requiredEntry). It takes effect
 * only with five voters, which are too many for raft.pml. The script "check" sets the bounds and weakens
 * the rule.
 *
 * The members run Raft with durable writes. Then all restart: any volume may be rolled back, and any may
 * be a recognized copy. The model checks the next election, for every set of responses to each member.
 * No log changes before that election, so a floor that is lowered repeatedly equals that of one such set.
 *
 * Not modeled: the floor's term, which the rule does not change, stalled voters, changes of voters, and
 * messages from before the restart.
 */

/* A log holds the term of each entry in three bits, as in raft.pml. */
#define PREFIX(log, k) ((log) & ((1 << (3 * (k))) - 1))
#define LENGTH(log) (((log) > 0) + ((log) > 7) + ((log) > 63))
#define LAST_TERM(log) ((log) == 0 -> 0 : (log) >> (3 * (LENGTH(log) - 1)))
#define EXTENDS(log, prefix) (PREFIX(log, LENGTH(prefix)) == (prefix))
/* Higher for a log that is more up to date. */
#define RANK(log) (LAST_TERM(log) * 4 + LENGTH(log))

#define ALL ((1 << MEMBERS) - 1)
#define HAS(set, n) (((set) >> (n)) & 1)
#define IS_MAJORITY(set) (2 * (HAS(set, 0) + HAS(set, 1) + HAS(set, 2) + HAS(set, 3) + HAS(set, 4)) > MEMBERS)

byte term[MEMBERS], lastTerm;
short log[MEMBERS];
/* The leader of each term, and its log. */
byte leader[TERMS + 1];
short sent[TERMS + 1];
/* A log whose last entry was committed in its own term. */
short committed;

/* The number of members that have restarted, and bit sets of them. */
byte restarted, rolledBack, copies;

hidden byte i, candidate, voter, holder, responses, votes, granted, electable;

/* ---- The rule, and its weakened forms. "present" is a member and those that respond to it. */

#if defined(COUNT_WAITING_COPIES)
#define OMITS_COPIES(present) false
#elif defined(OMIT_THOUGH_ALL_RESPOND)
#define OMITS_COPIES(present) IS_MAJORITY(present & ~copies)
#elif defined(OMIT_WITHOUT_MAJORITY)
#define OMITS_COPIES(present) (present != ALL)
#else
#define OMITS_COPIES(present) (present != ALL && IS_MAJORITY(present & ~copies))
#endif

#ifdef COPY_DOES_NOT_WAIT
#define WAITS(n, present) false
#else
#define WAITS(n, present) (HAS(copies, n) && present != ALL)
#endif

/* Adds the voter to "votes" if its log and its floor let it support the candidate, which may be itself. */
inline vote(present) {
    granted = HAS(present, voter) && !WAITS(voter, present) && RANK(log[candidate]) >= RANK(log[voter]);
    for (i : 0 .. MEMBERS - 1) {
        granted = granted &&
            (!HAS(present, i) || (HAS(copies, i) && OMITS_COPIES(present)) || RANK(log[candidate]) >= RANK(log[i]))
    }
    votes = votes | (granted << voter)
}

#define WINS (HAS(votes, candidate) && IS_MAJORITY(votes))

/* ---- The guarantees. */

/* A waiting copy blocks no election among a majority of other voters. */
inline checkProgress() {
    for (responses : 1 .. ALL) {
        electable = false;
        for (candidate : 0 .. MEMBERS - 1) {
            votes = 0;
            for (voter : 0 .. MEMBERS - 1) {
                vote(responses)
            }
            electable = electable || WINS
        }
        assert(electable || !(responses == ALL || IS_MAJORITY(responses & ~copies)))
    }
}

/* NO_COST denies the cost that the ADR states. */
#ifdef NO_COST
#define SUFFICES(holder) true
#else
#define SUFFICES(holder) (!HAS(copies, holder) || MEMBERS < 5)
#endif

/*
 * The committed entry survives on any holder, provided that each member that was rolled back without a
 * sign of it hears from that holder. If the holder is a copy among five voters, it must hear from all.
 */
#define HEARS_ENOUGH \
    (!HAS(rolledBack & ~copies, voter) || responses == ALL || (HAS(responses, holder) && SUFFICES(holder)))

inline checkSafety() {
    for (holder : 0 .. MEMBERS - 1) {
        for (candidate : 0 .. MEMBERS - 1) {
            if
            :: EXTENDS(log[holder], committed) && !EXTENDS(log[candidate], committed) ->
                votes = 0;
                for (voter : 0 .. MEMBERS - 1) {
                    for (responses : 1 .. ALL) {
                        if
                        :: HEARS_ENOUGH -> vote(responses)
                        :: else
                        fi
                    }
                }
                assert(!WINS)
            :: else
            fi
        }
    }
}

/* ---- The history. */

#define SET_OF(test) (test(0) | test(1) << 1 | test(2) << 2 | (MEMBERS > 3 && test(3 % MEMBERS)) << 3 \
    | (MEMBERS > 4 && test(4 % MEMBERS)) << 4)
#define SUPPORTS(m) (term[m] > lastTerm && RANK(log[n]) >= RANK(log[m]))
#define ACKNOWLEDGES(m) (term[m] == t && EXTENDS(log[m], PREFIX(sent[t], k)))
#define VOLUME(m) (log[m] * 4 + HAS(rolledBack, m) * 2 + HAS(copies, m))

active proctype cluster() {
    /* Each step selects a member, and the first k entries of the leader of term t. */
    byte n, t, k;
    do
    :: atomic {
        select (n : 0 .. MEMBERS - 1);
        select (t : 1 .. TERMS);
        select (k : 0 .. ENTRIES);
        if
        :: lastTerm < TERMS -> term[n] = lastTerm + 1
        :: SUPPORTS(n) && IS_MAJORITY(SET_OF(SUPPORTS)) -> lastTerm++; leader[lastTerm] = n; sent[lastTerm] = log[n]
        :: t <= lastTerm && leader[t] == n && term[n] == t && LENGTH(log[n]) < ENTRIES ->
            log[n] = log[n] | (t << (3 * LENGTH(log[n])));
            sent[t] = log[n]
        :: t >= term[n] && !EXTENDS(log[n], PREFIX(sent[t], k)) -> term[n] = t; log[n] = PREFIX(sent[t], k)
        :: LAST_TERM(PREFIX(sent[t], k)) == t && IS_MAJORITY(SET_OF(ACKNOWLEDGES)) -> committed = PREFIX(sent[t], k)
        :: else
        fi;
        n = 0; t = 0; k = 0
    }
    :: break
    od;

    /* Forgets what is no longer read, which merges equivalent states. */
    atomic {
        for (i : 0 .. MEMBERS - 1) { term[i] = 0 }
        for (i : 1 .. TERMS) { leader[i] = 0 }
        lastTerm = 0
    }
    do
    :: atomic {
        restarted < MEMBERS ->
        select (t : 1 .. TERMS);
        select (k : 0 .. ENTRIES);
        if
        :: RANK(PREFIX(sent[t], k)) < RANK(log[restarted]) ->
            log[restarted] = PREFIX(sent[t], k);
            rolledBack = rolledBack | (1 << restarted)
        :: true
        fi;
        if
        :: copies = copies | (1 << restarted)
        :: true
        fi;
        t = 0; k = 0;
        /* The members are symmetric, so one order of their volumes is enough. */
        (restarted == 0 || VOLUME(restarted - 1) <= VOLUME(restarted));
        restarted++
    }
    :: restarted == MEMBERS -> break
    od;
    skip;
    d_step { checkProgress(); checkSafety(); skip }
}
