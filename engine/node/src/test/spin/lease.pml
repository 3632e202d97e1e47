/*
 * Lease checkpoints (ADR 58, LeaseCheckpointer): no lease expires before the time that its holder was
 * promised. The script "check" weakens the rules.
 *
 * The model has one lease ID, which clients renew, revoke and grant again. An entry is proposed, then
 * appended, and then applied. A change of the leader loses any entries that are not applied. A restore
 * returns to any earlier checkpoint of the lease. Times are the ticks that remain.
 *
 * Not modeled: renewals by a deposed leader (LeaderConfirmation), and rounding.
 */
#define TTL 3
#define CLEAR 0
/* The values from 1 to TTL - 1 are checkpoints. */
#define REVOKE 10
#define GRANT 11

#ifdef CHECKPOINT_WHILE_CLEARING
#define MAY_CHECKPOINT true
#else
#define MAY_CHECKPOINT (!clearing)
#endif
#ifdef ACKNOWLEDGE_BEFORE_CLEAR
#define MAY_ACKNOWLEDGE true
#else
#define MAY_ACKNOWLEDGE (!clearing)
#endif

chan proposed = [3] of { byte, bool }; /* The entry, and whether its timer is revoked. */
chan appended = [4] of { byte };

/* The state machine. */
bool exists = true;
byte stored = 0;
byte lowest = 0; /* The lowest checkpoint that a backup can hold, or 0. */

/* The leader's timer. */
byte left = TTL;
bool checkpointed, clearing, clearQueued;
byte staleClears; /* Entries that clear the checkpoint of a revoked timer. */
byte revocations; /* Appended, but not applied. */

/* The holder. */
byte promised = TTL;
bool renewing;
byte requested; /* What the renewal in progress will promise. */

inline load() {
  left = (stored -> stored : TTL);
  checkpointed = stored > 0;
  clearing = false; clearQueued = false; renewing = false; requested = 0;
}

inline lose() {
  do :: proposed ? _, _ :: empty(proposed) -> break od;
  do :: appended ? _ :: empty(appended) -> break od;
  revocations = 0; staleClears = 0;
}

active proctype cluster() {
  byte entry, i;
  bool stale;
  do
  :: atomic { exists && left > 0 ->
       left--;
       if :: promised > 0 -> promised-- :: else fi;
       if :: requested > 0 -> requested-- :: else fi }
  :: atomic { exists && left == 0 -> assert(promised == 0) }

  /* A checkpoint. */
  :: atomic { exists && left > 0 && left < TTL && len(proposed) < 2 && MAY_CHECKPOINT ->
#ifndef IGNORE_CHECKPOINT_IN_FLIGHT
       checkpointed = true;
#endif
       proposed ! left, false }

  /* A renewal, the entry that it requires, and its acknowledgement. */
  :: atomic { exists && left > 0 && !renewing && revocations == 0 ->
       left = TTL; requested = TTL; renewing = true;
       if :: checkpointed && !clearing -> clearing = true; clearQueued = true :: else fi }
  :: atomic { clearQueued && len(proposed) < 3 ->
       clearQueued = false;
#ifdef CLEAR_OVERTAKES
       proposed !! CLEAR, false
#else
       proposed ! CLEAR, false
#endif
     }
  :: atomic { renewing && MAY_ACKNOWLEDGE -> promised = requested; renewing = false; requested = 0 }

  /* The Raft thread appends. */
  :: atomic { len(proposed) > 0 && len(appended) < 4 ->
       proposed ? entry, stale;
       if
#ifndef NO_CANCELLATION
       :: entry != CLEAR && (stale || revocations > 0)
#endif
       :: entry == CLEAR && stale -> staleClears++; appended ! entry
       :: else -> appended ! entry
       fi;
       entry = 0; stale = false }
  :: atomic { revocations == 0 && len(appended) < 2 -> revocations++; appended ! REVOKE; appended ! GRANT }

  /* The apply thread. */
  :: atomic { len(appended) > 0 ->
       appended ? entry;
       if
       :: entry == REVOKE ->
            exists = false; stored = 0; lowest = 0; promised = 0; revocations--;
            for (i : 1 .. len(proposed)) { proposed ? entry, _; proposed ! entry, true }
            staleClears = 0;
            for (i : 1 .. len(appended)) {
              appended ? entry;
              if :: entry == CLEAR -> staleClears++ :: else fi;
              appended ! entry
            }
            load()
       :: entry == GRANT -> exists = true; promised = TTL; load()
       :: entry == CLEAR ->
            stored = 0;
            if
            :: staleClears > 0 -> staleClears--
            :: else -> checkpointed = false; clearing = false
            fi
       :: entry > CLEAR && entry < TTL ->
            if
            :: exists ->
                 stored = entry;
#ifdef IGNORE_CHECKPOINT_IN_FLIGHT
                 checkpointed = true;
#endif
                 if :: lowest == 0 || entry < lowest -> lowest = entry :: else fi
            :: else
            fi
       fi;
       entry = 0; i = 0 }

  /* A change of the leader, or a restart. */
  :: atomic { lose(); exists = true; load() }

  /* A restore. */
  :: atomic { exists ->
       lose();
#ifdef RESTORE_KEEPS_CHECKPOINTS
       stored = lowest;
#else
       stored = 0;
#endif
       load() }
  od
}
