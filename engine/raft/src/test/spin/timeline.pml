/*
 * Two voters whose witness cannot prevent divergence (ADR 50): with REVERT, one disk returns to an earlier
 * copy, and with FAULTY_STORE, any claim may succeed. Terms can then recur, so unlike in raft.pml, each entry
 * has an identity besides its term.
 *
 * Messages and calls to the store take effect at once. witness.pml covers their delays while the assumptions
 * hold, and the simulator covers them for timelines.
 */

#ifndef REVERT
#define REVERT 0
#endif
#ifndef FAULTY_STORE
#define FAULTY_STORE 0
#endif

/* A log holds the serial number of each entry in three bits. Indexes start at 1. */
#define PREFIX(log, k) ((log) & ((1 << (3 * (k))) - 1))
#define LENGTH(log) (((log) > 0) + ((log) > 7) + ((log) > 63) + ((log) > 511) + ((log) > 4095))
#define TERM_AT(log, k) termOf[(((log) << 3) >> (3 * (k))) & 7]
#define LAST_TERM(log) TERM_AT(log, LENGTH(log))
#define POSITION(log) (LAST_TERM(log) * 8 + LENGTH(log))
#define EXTENDS(log, prefix) (PREFIX(log, LENGTH(prefix)) == (prefix))
#define COMMITTED(n) PREFIX(log[n], commit[n])

byte entries, termOf[ENTRIES + 1];

/* Each member's disk. The third element is a copy of member 0's; the members are symmetric. */
short log[3];
byte term[3], commit[3], timeline[3];
bool copied, reverted;

/* Each member's memory. */
bool leads[2], alone[2];

/* Timeline 0 is the root. The others have their parent, and the holder's term and last entry at the fork. */
byte forks, parent[FORKS + 1], forkTerm[FORKS + 1], forkPosition[FORKS + 1];
bool diverged;

/* The record. Members see only the term and the index of the last entry of "recorded". */
#define FREE 2
byte holder = FREE;
short recorded;

hidden byte i, k;

#define n _pid
#define peer (1 - _pid)
#define ASSUMPTIONS_HOLD (!reverted && !FAULTY_STORE)
#define HAS_RECORDED (TERM_AT(log[n], LENGTH(recorded)) == LAST_TERM(recorded))

#ifdef CLAIM_FROM_BELOW
#define MAY_CLAIM true
#else
#define MAY_CLAIM HAS_RECORDED
#endif

#ifdef NO_GATE
#define CONNECTED true
#else
#define CONNECTED (timeline[0] == timeline[1])
#endif

#ifdef FREE_BEFORE_ADOPTION
#define AGREED true
#else
#define AGREED CONNECTED
#endif

#ifdef IGNORE_FORK_POSITION
#define COVERS_COMMITS(f) true
#else
#define COVERS_COMMITS(f) (forkPosition[f] >= POSITION(COMMITTED(n)) && forkPosition[f] % 8 >= commit[n])
#endif

#ifdef IGNORE_FORK_TERM
#define COVERS_TERMS(f) true
#else
#define COVERS_TERMS(f) (forkTerm[f] >= LAST_TERM(log[n]))
#endif

#define FOLLOWS(m) (leads[1 - m] && term[m] == term[1 - m])

inline append() {
    entries++;
    termOf[entries] = term[n];
    log[n] = log[n] | (entries << (3 * LENGTH(log[n])))
}

inline record() {
    recorded = (commit[n] > LENGTH(recorded) -> COMMITTED(n) : recorded)
}

inline crash() {
    leads[n] = false;
    alone[n] = false
}

/* Sets k to the length of the prefix that Raft takes to be common, and checks the log matching property. */
inline match() {
    k = 0;
    for (i : 1 .. LENGTH(log[n])) {
        k = (TERM_AT(log[n], i) == TERM_AT(log[peer], i) -> i : k)
    }
    assert(PREFIX(log[n], k) == PREFIX(log[peer], k))
}

/* Sets "child" to the timeline that follows member a's in the history of member b, or to 0. */
inline successor(child, a, b) {
    child = timeline[b];
    do
    :: child > 0 && parent[child] != timeline[a] -> child = parent[child]
    :: else -> break
    od;
    skip
}

active [2] proctype member() provided (!diverged) {
end:
    do
    /* ---- Raft */
    :: d_step {
        entries < ENTRIES && !leads[n] && CONNECTED && POSITION(log[n]) >= POSITION(log[peer]) ->
        term[n] = (term[n] > term[peer] -> term[n] : term[peer]) + 1;
        term[peer] = term[n];
        leads[peer] = false;
        leads[n] = true;
        append()
    }
    :: d_step { entries < ENTRIES && !leads[n] && alone[n] -> term[n]++; leads[n] = true; append() }
    :: d_step { entries < ENTRIES && leads[n] -> append() }
    /* Replicates one entry. No member ever gives up an entry that it knows to be committed. */
    :: d_step {
        leads[n] && CONNECTED && term[n] >= term[peer] ->
        term[peer] = term[n];
        leads[peer] = false;
        match();
        assert(k >= commit[peer]);
        log[peer] = PREFIX(log[n], k + 1)
    }
    :: d_step {
        FOLLOWS(peer) && CONNECTED && LAST_TERM(log[peer]) == term[n] && LENGTH(log[peer]) > commit[n] ->
        commit[n] = LENGTH(log[peer])
    }
    :: d_step {
        FOLLOWS(n) && CONNECTED && commit[n] < commit[peer] ->
        match();
        commit[n] = (k > commit[n] -> commit[n] + 1 : commit[n])
    }
    :: d_step { leads[n] && alone[n] -> commit[n] = LENGTH(log[n]) }
    :: d_step { leads[n] -> leads[n] = false }

    /* ---- Faults. A crash may lose the commit index, or an entry that the leader has already sent. */
    :: d_step { crash() }
    :: d_step { crash(); commit[n] = 0 }
    :: d_step { leads[n] && LENGTH(log[n]) > commit[n] -> crash(); log[n] = PREFIX(log[n], LENGTH(log[n]) - 1) }
    :: d_step {
        REVERT && n == 0 && !copied ->
        copied = true;
        log[2] = log[0]; term[2] = term[0]; commit[2] = commit[0]; timeline[2] = timeline[0]
    }
    :: d_step {
        n == 0 && copied && !reverted ->
        reverted = true;
        crash();
        log[0] = log[2]; term[0] = term[2]; commit[0] = commit[2]; timeline[0] = timeline[2];
        log[2] = 0; term[2] = 0; commit[2] = 0; timeline[2] = 0
    }

    /* ---- The record. Its position never keeps an intact member from claiming it. */
    :: d_step { ASSUMPTIONS_HOLD && holder != peer -> assert(HAS_RECORDED) }
    :: d_step {
        forks < FORKS && !alone[n] && (FAULTY_STORE || (holder != peer && MAY_CLAIM)) ->
        assert(FAULTY_STORE || LENGTH(log[n]) >= LENGTH(recorded));
        holder = n;
        record();
        forks++;
        parent[forks] = timeline[n];
        forkTerm[forks] = term[n];
        forkPosition[forks] = POSITION(log[n]);
        timeline[n] = forks;
        alone[n] = true
    }
    :: d_step { alone[n] && holder == n -> record() }
    :: d_step {
        holder != peer && AGREED && FOLLOWS(peer) && log[n] == log[peer] && commit[n] == LENGTH(log[n]) ->
        alone[n] = false;
        holder = FREE;
        recorded = log[n]
    }
    :: d_step { holder == n && AGREED && FOLLOWS(n) -> alone[n] = false; holder = FREE; record() }

    /* ---- Receives the peer's history. Intact members never diverge. */
    :: d_step {
        timeline[0] != timeline[1] ->
        successor(k, n, peer);
        successor(i, peer, n);
        if
        :: k > 0 && COVERS_COMMITS(k) && COVERS_TERMS(k) ->
            timeline[n] = timeline[peer];
#ifndef KEEP_CLAIM
            alone[n] = false
#endif
        :: i > 0
        :: else -> assert(!ASSUMPTIONS_HOLD); diverged = true
        fi
    }

    /* Members that exchange messages, as protected ones do, have one history. */
    :: d_step { CONNECTED -> assert(EXTENDS(COMMITTED(0), COMMITTED(1)) || EXTENDS(COMMITTED(1), COMMITTED(0))) }
    od
}
