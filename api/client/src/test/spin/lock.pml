/*
 * The Java client's lock queue (ADR 54): LockQueue, LockTable, Predecessors, KeyDeletion, FencedWrites
 * and FixedLeaseLock.
 * The script "check" sets the bounds and weakens the rules.
 *
 * Two clients want one lock. The cluster is a linearizable store. A watch lags by any amount, and can end
 * at any time. Each of these costs one of FAULTS:
 *   - A request is refused, or it is applied and then answered with an error.
 *   - A request gets no answer. It is applied at any later time, even after its retry, or never.
 *   - An operator deletes one key, or all keys in one revision.
 *
 * Not modeled: the expiry of leases, restores, values, other keys under the prefix, the order of a
 * client's waiters, concurrent fenced writes of one holder, and the threads that run a queue's effects.
 */

/* The number of callers of the first and of the second client. */
#ifndef FIRST
#define FIRST 2
#endif
#ifndef SECOND
#define SECOND 1
#endif
/* The number of waiters that may stop waiting. */
#ifndef WITHDRAWALS
#define WITHDRAWALS 0
#endif
/* The number of fenced writes. */
#ifndef WRITES
#define WRITES 0
#endif
#ifndef PAGE_KEYS
#define PAGE_KEYS KEYS
#endif
/*
 * Further options:
 *   ETCD_MUTEX    The second client is the mutex of etcd's Go client, and its requests never fail.
 *   FIXED_LOCK    The second client takes a lock with a fixed lifetime, and extends it.
 *   TRY_LOCK      A caller may take the lock only if it is free.
 *   SHORT_WINDOW  A write may arrive after LockTable.LATE_WRITE_WINDOW. Only safety is checked.
 */

/* A key is the index of its name. Each client has four names. */
#define NAMES 4
#define KEYS 8
#define NO_KEY KEYS
#define OWNER(id) ((id) / NAMES)
#define BIT(id) (1 << (id))
#define HAS(set, id) (((set) >> (id)) & 1)
#define REVISIONS 24

mtype = { IDLE, JOINING, READING, WAITING, HELD, RELEASING };
mtype = { JOIN, JOIN_IF_FREE, HAND_OVER, READ, DELETE, FENCED_WRITE, MOVE };

/* ---- The store. The revisions of an absent key are 0. */

byte revision = 1, created[KEYS], modified[KEYS];
/* The set of keys that each revision has deleted. */
byte deletions[REVISIONS];

/* ---- The clients. */

typedef Queue {
    mtype state = IDLE;
    byte callers, waiters;
    /* LockKey. "token" is its create revision, or 0 while that is unknown. */
    byte key = NO_KEY, token;
    /* Whether its presence is not ABSENT. */
    bool mayExist;
    /* The key that a hand-over releases. */
    byte oldKey = NO_KEY, oldToken;
    /* The request in flight. Its response has a revision once it is applied. */
    mtype request;
    byte responseRevision, found;
    bool succeeded;
    /* Predecessors: the create revisions in the current page. "nextPage" is 0 on the last page. */
    byte ahead[KEYS], pageStart, nextPage;
    /* The last revision that the watch has delivered, or 0 without a watch. */
    byte watched;
    byte earlyDeletions[KEYS];
    /* FencedWrites. */
    byte modRevision, unansweredRevision
}
Queue queue[2];

/* LockTable: sets of keys. "mayReappear" is LockKey.hasPendingWrite.
 * The keys in "inWindow" are reserved only because of late writes. */
byte reserved, mayReappear, inWindow;
/* The create revision at which the monitor has found such a key. */
byte reappeared[KEYS];

/* ---- The environment. */

typedef Request {
    mtype kind;
    /* "expected" is the revision that is compared: that of "oldKey" in a hand-over, else that of "key". */
    byte key, oldKey, expected;
    /* Of a fenced write. */
    byte number;
    bool writesKey
}
Request late[FAULTS + 1];
byte faults = FAULTS, withdrawals = WITHDRAWALS, writes = WRITES;

/* ---- History, which only the guarantees read. */

/* The set of create revisions whose key has been the oldest at some revision. */
int everOldest;
byte lastToken, lastWrite, lastAcknowledgedWrite;

hidden byte i, j, n, lowest, applies;
hidden int referenced;

#define Q queue[_pid]
#define EXISTS(id, createRevision) ((createRevision) != 0 && created[id] == (createRevision))
#define HOLDS(c) (queue[c].state == HELD && EXISTS(queue[c].key, queue[c].token))
#define ANY(f) (f(0) || f(1) || f(2) || f(3) || f(4) || f(5) || f(6) || f(7))
#define IS_PRESENT(id) (created[id] != 0)
#define IS_AHEAD(id) (Q.ahead[id] != 0)
#define IS_OLDER(id) (created[id] != 0 && created[id] < Q.token)

/* ---- The guarantees. Each has a variable, so that a violation shows its name. */

hidden byte wasOldest, isOnlyHolder, tokenRises, keepsHeldKey, writesInOrder, hasDrained, hasFreeName;

inline checkGrant() {
    wasOldest = HAS(everOldest, Q.token);
    assert(wasOldest);
    if
    :: EXISTS(Q.key, Q.token) ->
        isOnlyHolder = !HOLDS(1 - _pid);
        assert(isOnlyHolder);
        tokenRises = Q.token > lastToken;
        assert(tokenRises);
        lastToken = Q.token
    :: else
    fi
}

inline checkDeletion(id) {
    keepsHeldKey = !(HOLDS(OWNER(id)) && queue[OWNER(id)].key == id);
    assert(keepsHeldKey)
}

inline checkWrite(writeNumber) {
    writesInOrder = writeNumber > lastAcknowledgedWrite;
    assert(writesInOrder)
}

/* Once nothing can happen, every waiter has been served, and no key or reservation is left. */
inline checkQuiescence() {
    hasDrained = !ANY(IS_PRESENT) && reserved == 0 && queue[0].state == IDLE && queue[1].state == IDLE;
    assert(hasDrained)
}

/* ---- The transactions. Each sets "applies" to the result of its comparisons. */

inline put(id) {
    created[id] = (created[id] == 0 -> revision : created[id]);
    modified[id] = revision
}

inline erase(id) {
    deletions[revision] = deletions[revision] | (IS_PRESENT(id) << id);
    created[id] = 0;
    modified[id] = 0
}

inline applyJoin(type, id) {
    applies = (type == JOIN -> !IS_PRESENT(id) : !ANY(IS_PRESENT));
    if
    :: applies -> revision++; put(id)
    :: else
    fi
}

inline applyHandOver(id, heldKey, createRevision) {
#ifdef UNCONDITIONAL_HAND_OVER
    applies = !IS_PRESENT(id);
#else
    applies = !IS_PRESENT(id) && EXISTS(heldKey, createRevision);
#endif
    if
    :: applies -> checkDeletion(heldKey); revision++; erase(heldKey); put(id)
    :: else
    fi
}

/* A FixedLeaseLock moves its key to a new lease. It goes on holding, whether or not it gets the response. */
inline applyMove(id, heldKey) {
    applies = IS_PRESENT(heldKey);
#ifndef MOVE_PAST_WAITERS
    for (i : 0 .. KEYS - 1) { applies = applies && (i == heldKey || !IS_PRESENT(i)) }
#endif
    if
    :: applies -> revision++; erase(heldKey); put(id); queue[1].key = id; queue[1].token = revision
    :: else
    fi
}

inline applyDeletion(id, createRevision) {
#ifdef UNCONDITIONAL_DELETION
    applies = IS_PRESENT(id);
#else
    applies = EXISTS(id, createRevision);
#endif
    if
    :: applies -> checkDeletion(id); revision++; erase(id)
    :: else
    fi
}

/* The revision of a write to other keys is omitted, because nothing compares it. */
inline applyFencedWrite(id, expectedRevision, writeNumber, alsoWritesKey) {
#ifdef FENCE_BY_CREATE_REVISION
    applies = IS_PRESENT(id) && created[id] <= expectedRevision;
#else
    applies = modified[id] == expectedRevision;
#endif
    if
    :: applies ->
        checkWrite(writeNumber);
        if
        :: alsoWritesKey -> revision++; put(id)
        :: else
        fi
    :: else
    fi
}

/* Reads the current page. The client ignores "ahead" until the response arrives. */
#define MAX_CREATE_REVISION (Q.request == READ -> Q.token - 1 : revision)
inline readPage() {
    n = 0;
    Q.nextPage = 0;
    for (i : 0 .. KEYS - 1) {
        Q.ahead[i] = 0;
        if
        :: i >= Q.pageStart && IS_PRESENT(i) && created[i] <= MAX_CREATE_REVISION ->
            if
            :: n < PAGE_KEYS -> n++; j = i + 1; Q.ahead[i] = (i == Q.key -> 0 : created[i])
            :: else -> Q.nextPage = j
            fi
        :: else
        fi
    }
}

/* Leaves a request in the network. The caller can set further fields of late[n]. */
inline delay(type, id, expectedRevision) {
    n = 0;
    do
    :: late[n].kind != 0 -> n++
    :: else -> break
    od;
    late[n].kind = type;
    late[n].key = id;
    late[n].expected = expectedRevision
}

inline forget(slot) {
    late[slot].kind = 0; late[slot].key = 0; late[slot].oldKey = 0;
    late[slot].expected = 0; late[slot].number = 0; late[slot].writesKey = false
}

/* Ends each step. It records the oldest key, and clears the history that nothing can read any more. */
inline record() {
    lowest = REVISIONS;
    referenced = 0;
    for (i : 0 .. KEYS - 1) {
        lowest = (IS_PRESENT(i) && created[i] < lowest -> created[i] : lowest);
        referenced = referenced | BIT(created[i])
    }
    everOldest = everOldest | BIT(lowest);
    lowest = revision;
    for (i : 0 .. 1) {
        do
        :: queue[i].watched != 0 && queue[i].watched < revision && deletions[queue[i].watched + 1] == 0 ->
            queue[i].watched++
        :: else -> break
        od;
        lowest = (queue[i].watched != 0 && queue[i].watched < lowest -> queue[i].watched : lowest);
        n = queue[i].responseRevision;
        lowest = (n != 0 && n < lowest -> n : lowest);
        referenced = referenced | BIT(queue[i].token) | BIT(queue[i].found)
    }
    everOldest = everOldest & referenced;
    for (i : 0 .. lowest) { deletions[i] = 0 }
    skip
}

/* ---- LockTable. */

inline reserve() {
    Q.key = _pid * NAMES;
    do
    :: HAS(reserved, Q.key) -> Q.key++
    :: else -> break
    od;
    hasFreeName = OWNER(Q.key) == _pid;
    assert(hasFreeName);
    reserved = reserved | BIT(Q.key);
    Q.token = 0;
    Q.mayExist = false;
    Q.state = JOINING
}

inline onGone(id) {
#ifdef NO_LATE_WRITE_CLEANUP
    mayReappear = mayReappear & ~BIT(id);
#endif
    if
    :: HAS(mayReappear, id) -> inWindow = inWindow | BIT(id)
    :: else -> reserved = reserved & ~BIT(id)
    fi
}

/* ---- LockQueue. */

inline clearResponse() {
    Q.responseRevision = 0; Q.found = 0; Q.succeeded = false
}

inline clearEarlyDeletions() {
    for (i : 0 .. KEYS - 1) { Q.earlyDeletions[i] = 0 }
    skip
}

inline clearPage() {
    for (i : 0 .. KEYS - 1) { Q.ahead[i] = 0 }
    Q.nextPage = 0
}

inline send(type) {
    clearEarlyDeletions();
    clearPage();
    clearResponse();
    Q.request = type
}

inline read() {
    Q.state = READING;
    send(READ)
}

inline deleteKey() {
    send(0);
    Q.state = RELEASING;
    Q.pageStart = 0; Q.modRevision = 0; Q.unansweredRevision = 0
}

inline onKeyLost() {
    Q.mayExist = false;
    deleteKey()
}

#if defined(IGNORE_OWN_DELETION)
#define DELETES_OWN_KEY(id, at) false
#elif defined(COUNT_OLD_OWN_DELETION)
#define DELETES_OWN_KEY(id, at) (id == Q.key)
#else
#define DELETES_OWN_KEY(id, at) (id == Q.key && at > Q.token)
#endif

#ifdef COUNT_OLD_DELETION
#define DELETES_PREDECESSOR(id, at) true
#else
#define DELETES_PREDECESSOR(id, at) (at > Q.ahead[id])
#endif

inline onDeleted(id, at) {
    if
    :: Q.state == WAITING || Q.state == HELD ->
        if
        :: DELETES_OWN_KEY(id, at) -> onKeyLost()
        :: else -> Q.ahead[id] = (DELETES_PREDECESSOR(id, at) -> 0 : Q.ahead[id])
        fi
    :: else
    fi
}

inline onPage() {
    Q.state = WAITING;
    Q.request = 0;
#ifndef DROP_EARLY_DELETIONS
    for (j : 0 .. KEYS - 1) {
        if
        :: Q.earlyDeletions[j] != 0 -> onDeleted(j, Q.earlyDeletions[j])
        :: else
        fi
    }
#endif
    clearEarlyDeletions();
    if
    :: Q.watched == 0 && Q.state == WAITING && ANY(IS_AHEAD) ->
#ifdef WATCH_WITH_GAP
        Q.watched = revision
#else
        Q.watched = Q.responseRevision
#endif
    :: else
    fi;
    clearResponse()
}

inline onResponse() {
    if
    :: Q.succeeded ->
        if
        :: Q.request == HAND_OVER -> onGone(Q.oldKey); Q.oldKey = NO_KEY; Q.oldToken = 0
        :: else
        fi;
        Q.token = (Q.request == READ -> Q.token : Q.found);
        Q.mayExist = true;
        onPage()
    :: !Q.succeeded && Q.request == JOIN -> Q.token = Q.found; Q.mayExist = true; read()
    :: !Q.succeeded && Q.request == JOIN_IF_FREE ->
        if
        :: Q.mayExist || !ANY(IS_AHEAD) -> send(JOIN)
        :: else -> Q.waiters = (Q.waiters > 0 -> Q.waiters - 1 : 0); deleteKey()
        fi
    :: !Q.succeeded && Q.request == HAND_OVER -> Q.mayExist = true; deleteKey()
    :: !Q.succeeded && Q.request == READ -> onKeyLost()
    fi
}

/* A join is repeated while it has a waiter. A hand-over is never repeated. */
inline onUnknownOutcome() {
#ifndef FORGET_UNKNOWN_OUTCOME
    Q.mayExist = true;
#endif
    if
    :: Q.request != HAND_OVER && Q.waiters > 0 -> clearPage(); clearResponse()
    :: else -> deleteKey()
    fi
}

#ifdef FIRST_PAGE_ONLY
#define HAS_NEXT_PAGE false
#else
#define HAS_NEXT_PAGE (Q.nextPage != 0)
#endif

inline advance() {
    if
    :: Q.state == WAITING && Q.waiters > 0 && !ANY(IS_AHEAD) ->
        if
        :: HAS_NEXT_PAGE -> Q.pageStart = Q.nextPage; read()
        :: else -> checkGrant(); Q.state = HELD; Q.waiters--; Q.pageStart = 0; Q.modRevision = Q.token
        fi
    :: (Q.state == READING || Q.state == WAITING) && Q.waiters == 0 -> deleteKey()
    :: else
    fi;
    if
    :: Q.state == RELEASING && Q.oldKey == NO_KEY && !Q.mayExist ->
        if
        :: Q.key != NO_KEY -> onGone(Q.key)
        :: else
        fi;
        Q.key = NO_KEY; Q.token = 0; Q.state = IDLE
    :: else
    fi;
    if
    :: Q.state == IDLE && Q.waiters > 0 -> reserve(); send(JOIN)
    :: else
    fi
}

#define IS_UNAPPLIED (Q.request != 0 && Q.responseRevision == 0)
#define IS_WRITING (Q.state == JOINING)

/* After a failed hand-over, the holder's key is deleted first. A late hand-over then has no effect. */
#ifdef DELETE_NEXT_KEY_FIRST
#define DELETES_OLD_KEY (Q.state == RELEASING && Q.oldKey != NO_KEY && !Q.mayExist)
#define DELETES_KEY (Q.state == RELEASING && Q.mayExist)
#else
#define DELETES_OLD_KEY (Q.state == RELEASING && Q.oldKey != NO_KEY)
#define DELETES_KEY (Q.state == RELEASING && Q.oldKey == NO_KEY)
#endif

/* The monitor checks only the newest key of the page. */
#define IS_NEWEST(id) (Q.ahead[id] >= Q.ahead[0] && Q.ahead[id] >= Q.ahead[1] && Q.ahead[id] >= Q.ahead[2] && \
    Q.ahead[id] >= Q.ahead[3] && Q.ahead[id] >= Q.ahead[4] && Q.ahead[id] >= Q.ahead[5] && \
    Q.ahead[id] >= Q.ahead[6] && Q.ahead[id] >= Q.ahead[7])
#define HAS_CHANGED(id) (IS_AHEAD(id) && created[id] != Q.ahead[id] && IS_NEWEST(id))

#ifdef NO_KEY_WRITE
#define WRITES_KEY false
#else
#define WRITES_KEY (Q.unansweredRevision >= Q.modRevision)
#endif

#if defined(ETCD_MUTEX) || defined(FIXED_LOCK)
#define CLIENTS 1
#else
#define CLIENTS 2
#endif

active [CLIENTS] proctype client() {
    Q.callers = (_pid == 0 -> FIRST : SECOND);
    do
    :: atomic {
        if
        /* The callers. */
        :: d_step { Q.callers > 0 -> Q.callers--; Q.waiters++ }
#ifdef TRY_LOCK
        :: d_step { Q.callers > 0 && Q.state == IDLE -> Q.callers--; Q.waiters++; reserve(); send(JOIN_IF_FREE) }
#endif
        :: d_step { Q.waiters > 0 && withdrawals > 0 -> withdrawals--; Q.waiters-- }
        :: d_step { Q.state == HELD && Q.waiters == 0 -> deleteKey() }
        :: d_step {
            Q.state == HELD && Q.waiters > 0 ->
            Q.oldKey = Q.key; Q.oldToken = Q.token; Q.modRevision = 0; Q.unansweredRevision = 0;
            reserve();
            send(HAND_OVER)
        }

        /* The cluster applies the request, and the response arrives later. */
        :: d_step {
            IS_UNAPPLIED ->
            if
            :: Q.request == HAND_OVER -> applyHandOver(Q.key, Q.oldKey, Q.oldToken)
#ifdef READ_WITHOUT_OWN_KEY
            :: Q.request == READ -> applies = true
#else
            :: Q.request == READ -> applies = EXISTS(Q.key, Q.token)
#endif
            :: else -> applyJoin(Q.request, Q.key)
            fi;
            if
            :: applies || Q.request == JOIN_IF_FREE -> readPage()
            :: else
            fi;
            Q.succeeded = applies;
            Q.found = (IS_WRITING -> created[Q.key] : 0);
            Q.responseRevision = revision
        }
        :: d_step { Q.responseRevision != 0 -> onResponse() }
#ifdef SHORT_WINDOW
        /* An existing key is replaced, instead of adopted, if the session has seen a later revision. */
        :: d_step {
            Q.responseRevision != 0 && Q.request == JOIN && !Q.succeeded ->
            Q.token = Q.found; Q.mayExist = true; deleteKey()
        }
#endif

        /* A write is abandoned before it is sent. */
        :: d_step { IS_UNAPPLIED && IS_WRITING && Q.waiters == 0 -> deleteKey() }
        /* The request is refused. */
        :: d_step {
            IS_UNAPPLIED && faults > 0 ->
            faults--; Q.waiters = (Q.request == HAND_OVER -> Q.waiters : 0); deleteKey()
        }
        /* A write is applied, and answered with an error. */
        :: d_step { IS_WRITING && Q.responseRevision != 0 && faults > 0 -> faults--; onUnknownOutcome() }
        /* A write gets no answer. */
        :: d_step {
            IS_UNAPPLIED && IS_WRITING && faults > 0 ->
            faults--;
            delay(Q.request, Q.key, Q.oldToken);
            late[n].oldKey = Q.oldKey;
            mayReappear = mayReappear | ((Q.request != HAND_OVER) << Q.key);
            onUnknownOutcome()
        }

        /* KeyDeletion. It reads an unknown create revision first, and repeats an unanswered request. */
        :: d_step {
            DELETES_OLD_KEY ->
            applyDeletion(Q.oldKey, Q.oldToken); onGone(Q.oldKey); Q.oldKey = NO_KEY; Q.oldToken = 0
        }
        :: d_step { DELETES_OLD_KEY && faults > 0 -> faults--; delay(DELETE, Q.oldKey, Q.oldToken) }
        :: d_step { DELETES_KEY && Q.token == 0 -> Q.token = created[Q.key]; Q.mayExist = Q.token != 0 }
        :: d_step { DELETES_KEY && Q.token != 0 -> applyDeletion(Q.key, Q.token); Q.mayExist = false }
        :: d_step {
            DELETES_KEY && Q.token != 0 && faults > 0 ->
            faults--;
            delay(DELETE, Q.key, Q.token);
#ifdef REUSE_UNCONFIRMED_NAME
            Q.mayExist = false
#endif
        }

        /* The watch delivers one revision, or ends. */
        :: d_step {
            Q.watched != 0 && Q.watched < revision ->
            Q.watched++;
            for (j : 0 .. KEYS - 1) {
                if
                :: HAS(deletions[Q.watched], j) && Q.request == 0 -> onDeleted(j, Q.watched)
                :: HAS(deletions[Q.watched], j) && Q.request != 0 -> Q.earlyDeletions[j] = Q.watched
                :: else
                fi
            }
            skip
        }
        :: d_step { Q.watched != 0 -> Q.watched = 0 }
        :: d_step { Q.watched != 0 && Q.request != 0 -> Q.watched = 0; clearEarlyDeletions() }

        /* KeyMonitor. A deletion is final, so a delayed result equals a later check. */
        :: d_step { (Q.state == WAITING || Q.state == HELD) && !EXISTS(Q.key, Q.token) -> onKeyLost() }
#ifndef NO_PREDECESSOR_CHECK
        :: d_step { Q.state == WAITING && ANY(HAS_CHANGED) -> read() }
#endif

        /* FencedWrites. */
        :: d_step {
            Q.state == HELD && writes > 0 ->
            applyFencedWrite(Q.key, Q.modRevision, lastWrite + 1, WRITES_KEY);
            if
            :: applies -> writes--; lastWrite++; lastAcknowledgedWrite = lastWrite
            :: else
            fi;
            if
            :: EXISTS(Q.key, Q.token) -> Q.modRevision = modified[Q.key]
            :: else -> onKeyLost()
            fi
        }
        :: d_step {
            Q.state == HELD && writes > 0 && faults > 0 ->
            faults--; writes--; lastWrite++;
            delay(FENCED_WRITE, Q.key, Q.modRevision);
            late[n].number = lastWrite;
            late[n].writesKey = WRITES_KEY;
            Q.unansweredRevision = Q.modRevision
        }
        fi;
        d_step { advance(); record() }
    }
    od
}

#ifdef ETCD_MUTEX
/* It has one key name. It waits until no key is older, and then reads its own key. */
active proctype mutex() {
    Q.callers = SECOND;
    do
    :: atomic {
        if
        :: d_step {
            Q.state == IDLE && Q.callers > 0 ->
            Q.callers--; Q.key = NAMES; applyJoin(JOIN, Q.key); Q.token = created[Q.key]; Q.state = WAITING
        }
        :: d_step { Q.state == WAITING && !ANY(IS_OLDER) -> Q.state = READING }
        :: d_step { Q.state == READING && IS_PRESENT(Q.key) -> checkGrant(); Q.state = HELD }
        :: d_step { Q.state == READING && !IS_PRESENT(Q.key) -> Q.state = IDLE; Q.token = 0 }
        :: d_step { Q.state == HELD -> Q.state = IDLE; applyDeletion(Q.key, Q.token); Q.token = 0 }
        fi;
        d_step { record() }
    }
    od
}
#endif

#ifdef FIXED_LOCK
/* The keys whose leases are not revoked, and the next unused one. A lease has one key. */
byte leases, nextKey = NAMES;

/* Revoking a lease deletes its key, and makes a late write of that key fail. */
inline revoke(id) {
    leases = leases & ~BIT(id);
    if
    :: IS_PRESENT(id) -> checkDeletion(id); revision++; erase(id)
    :: else
    fi;
    for (i : 0 .. FAULTS) {
        if
        :: late[i].kind != 0 && late[i].key == id -> forget(i)
        :: else
        fi
    }
    skip
}

#define GRANT leases = leases | BIT(nextKey); nextKey++
#define FIXED_KEY(id) \
    :: d_step { Q.state == HELD && nextKey < KEYS && HAS(leases, id) -> applyMove(nextKey, id); GRANT } \
    :: d_step { \
        Q.state == HELD && nextKey < KEYS && HAS(leases, id) && faults > 0 -> \
        faults--; delay(MOVE, nextKey, 0); late[n].oldKey = id; GRANT \
    } \
    :: d_step { HAS(leases, id) && (Q.state == IDLE || Q.key != id) -> revoke(id) }

/* It may move from any of its leases, and may revoke at any time those that do not hold the lock. */
active proctype fixed() {
    Q.callers = SECOND;
    do
    :: atomic {
        if
        :: d_step {
            Q.state == IDLE && Q.callers > 0 && nextKey < KEYS ->
            Q.callers--; applyJoin(JOIN_IF_FREE, nextKey);
            if
            :: applies -> Q.key = nextKey; Q.token = revision; record(); checkGrant(); Q.state = HELD
            :: else
            fi;
            GRANT
        }
        :: d_step {
            Q.state == IDLE && Q.callers > 0 && nextKey < KEYS && faults > 0 ->
            Q.callers--; faults--; delay(JOIN_IF_FREE, nextKey, 0); GRANT
        }
        :: d_step { Q.state == HELD -> Q.state = IDLE; Q.token = 0 }
        FIXED_KEY(4) FIXED_KEY(5) FIXED_KEY(6) FIXED_KEY(7)
        fi;
        d_step { record() }
    }
    od
}
#endif

/* ---- The steps that belong to no queue. */

#define IS_LATE_JOIN(slot, id) \
    (slot < FAULTS && late[slot].key == id && (late[slot].kind == JOIN || late[slot].kind == JOIN_IF_FREE))
#ifdef SHORT_WINDOW
#define MAY_END_WINDOW(id) true
#else
#define MAY_END_WINDOW(id) (!IS_PRESENT(id) && !IS_LATE_JOIN(0, id) && !IS_LATE_JOIN(1, id) && !IS_LATE_JOIN(2, id))
#endif

#if FAULTS > 3
#error "FAULTS must be at most 3"
#endif

inline arrive(slot) {
    if
    :: late[slot].kind == HAND_OVER -> applyHandOver(late[slot].key, late[slot].oldKey, late[slot].expected)
    :: late[slot].kind == MOVE -> applyMove(late[slot].key, late[slot].oldKey)
    :: late[slot].kind == DELETE -> applyDeletion(late[slot].key, late[slot].expected)
    :: late[slot].kind == FENCED_WRITE ->
        applyFencedWrite(late[slot].key, late[slot].expected, late[slot].number, late[slot].writesKey)
    :: else -> applyJoin(late[slot].kind, late[slot].key)
    fi;
    forget(slot)
}

/* A late request arrives, or is lost. */
#define NETWORK(slot) \
    :: d_step { slot < FAULTS && late[slot].kind != 0 -> arrive(slot) } \
    :: d_step { slot < FAULTS && late[slot].kind != 0 -> forget(slot) }

/* The operator deletes a key. The other steps are those of LockTable.deleteLateWrites. */
#define KEY(id) \
    :: d_step { IS_PRESENT(id) && faults > 0 -> faults--; revision++; erase(id) } \
    :: d_step { HAS(inWindow, id) && reappeared[id] == 0 && IS_PRESENT(id) -> reappeared[id] = created[id] } \
    :: d_step { reappeared[id] != 0 -> applyDeletion(id, reappeared[id]); reappeared[id] = 0 } \
    :: d_step { reappeared[id] != 0 && faults > 0 -> faults--; delay(DELETE, id, reappeared[id]) } \
    :: d_step { \
        HAS(inWindow, id) && reappeared[id] == 0 && MAY_END_WINDOW(id) -> \
        inWindow = inWindow & ~BIT(id); mayReappear = mayReappear & ~BIT(id); reserved = reserved & ~BIT(id) \
    }

active proctype environment() {
    do
    :: atomic {
        if
        NETWORK(0) NETWORK(1) NETWORK(2)
        KEY(0) KEY(1) KEY(2) KEY(3) KEY(4) KEY(5) KEY(6) KEY(7)
        :: d_step {
            ANY(IS_PRESENT) && faults > 0 ->
            faults--; revision++;
            for (i : 0 .. KEYS - 1) { erase(i) }
            skip
        }
#ifndef SHORT_WINDOW
        /* The faults and the callers can stop, so that neither hides a blocked queue. */
        :: d_step {
            queue[0].request == 0 && queue[1].request == 0 &&
                faults + withdrawals + queue[0].callers + queue[1].callers > 0 ->
            faults = 0; withdrawals = 0; queue[0].callers = 0; queue[1].callers = 0
        }
        :: timeout -> d_step { checkQuiescence() }
#endif
        fi;
        d_step { record() }
    }
    od
}
