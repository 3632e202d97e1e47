package io.quorate.engine.raft.protocol;

/**
 * The types of {@link Message}. The ordinal is the value in etcd's wire format.
 *
 * <pre>
 * type                 sender         meaning and fields
 * HUP                  local          start an election
 * BEAT                 local          send heartbeats
 * PROP                 any member     entries to append; followers forward it to the leader
 * APP                  leader         entries after (index, logTerm); commit       (Raft §5.3)
 * APP_RESP             any member     match index; or reject, rejectHint, logTerm
 * VOTE                 candidate      (index, logTerm) of its last entry           (Raft §5.2)
 * VOTE_RESP            voter          reject
 * SNAP                 leader         snapshot                                     (Raft §7)
 * HEARTBEAT            leader         commit; context of a ReadIndex round
 * HEARTBEAT_RESP       any member     the same context; index: its applied index, or 0
 * UNREACHABLE          transport      a message to "from" was lost
 * SNAP_STATUS          transport      the snapshot to "from" ended; reject if it failed
 * CHECK_QUORUM         local          step down unless a majority is active
 * TRANSFER_LEADER      any member     transfer leadership to "from"       (dissertation §3.10)
 * TIMEOUT_NOW          leader         start an election immediately
 * READ_INDEX           any member     one entry with the read's context    (dissertation §6.4)
 * READ_INDEX_RESP      leader         the read index and the same entry
 * PRE_VOTE             pre-candidate  like VOTE, for the next term         (dissertation §9.6)
 * PRE_VOTE_RESP        voter          reject
 * STORAGE_APPEND       local          entries, hard state and snapshot to persist
 * STORAGE_APPEND_RESP  append thread  (index, logTerm) that is stable; installed snapshot
 * STORAGE_APPLY        local          entries to apply
 * STORAGE_APPLY_RESP   apply thread   applied entries
 * FORGET_LEADER        local          forget the leader of the current term
 * </pre>
 *
 * With {@code RaftConfig.reduceMessages}, the context of an APP may indicate that no response is
 * needed, and the logTerm of a READ_INDEX is its sender's term. With follower commit, the
 * rejectHint of an APP is the leader's announced index, and the context of an APP_RESP indicates
 * that its sender acts on it.
 */
public enum MessageType {
    HUP("MsgHup"),
    BEAT("MsgBeat"),
    PROP("MsgProp"),
    APP("MsgApp"),
    APP_RESP("MsgAppResp"),
    VOTE("MsgVote"),
    VOTE_RESP("MsgVoteResp"),
    SNAP("MsgSnap"),
    HEARTBEAT("MsgHeartbeat"),
    HEARTBEAT_RESP("MsgHeartbeatResp"),
    UNREACHABLE("MsgUnreachable"),
    SNAP_STATUS("MsgSnapStatus"),
    CHECK_QUORUM("MsgCheckQuorum"),
    TRANSFER_LEADER("MsgTransferLeader"),
    TIMEOUT_NOW("MsgTimeoutNow"),
    READ_INDEX("MsgReadIndex"),
    READ_INDEX_RESP("MsgReadIndexResp"),
    PRE_VOTE("MsgPreVote"),
    PRE_VOTE_RESP("MsgPreVoteResp"),
    STORAGE_APPEND("MsgStorageAppend"),
    STORAGE_APPEND_RESP("MsgStorageAppendResp"),
    STORAGE_APPLY("MsgStorageApply"),
    STORAGE_APPLY_RESP("MsgStorageApplyResp"),
    FORGET_LEADER("MsgForgetLeader");

    private final String wireName;

    MessageType(String wireName) {
        this.wireName = wireName;
    }

    /** Returns etcd's name for this type, such as {@code MsgApp}. */
    public String wireName() {
        return wireName;
    }

    /** Returns whether messages of this type are never sent over the network. */
    public boolean isLocal() {
        return switch (this) {
            case HUP,
                    BEAT,
                    UNREACHABLE,
                    SNAP_STATUS,
                    CHECK_QUORUM,
                    STORAGE_APPEND,
                    STORAGE_APPEND_RESP,
                    STORAGE_APPLY,
                    STORAGE_APPLY_RESP ->
                    true;
            case PROP,
                    APP,
                    APP_RESP,
                    VOTE,
                    VOTE_RESP,
                    SNAP,
                    HEARTBEAT,
                    HEARTBEAT_RESP,
                    TRANSFER_LEADER,
                    TIMEOUT_NOW,
                    READ_INDEX,
                    READ_INDEX_RESP,
                    PRE_VOTE,
                    PRE_VOTE_RESP,
                    FORGET_LEADER ->
                    false;
        };
    }

    /** Returns whether this type is a response, which is accepted only from known members. */
    public boolean isResponse() {
        return switch (this) {
            case APP_RESP,
                    VOTE_RESP,
                    HEARTBEAT_RESP,
                    UNREACHABLE,
                    READ_INDEX_RESP,
                    PRE_VOTE_RESP,
                    STORAGE_APPEND_RESP,
                    STORAGE_APPLY_RESP ->
                    true;
            case HUP,
                    BEAT,
                    PROP,
                    APP,
                    VOTE,
                    SNAP,
                    HEARTBEAT,
                    SNAP_STATUS,
                    CHECK_QUORUM,
                    TRANSFER_LEADER,
                    TIMEOUT_NOW,
                    READ_INDEX,
                    PRE_VOTE,
                    STORAGE_APPEND,
                    STORAGE_APPLY,
                    FORGET_LEADER ->
                    false;
        };
    }
}
