package io.quorate.engine.state.membership;

import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.RequestValidator;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.Member;
import io.quorate.engine.state.mvcc.RecordReader;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.engine.state.schema.MetaStore;
import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.WriteBatch;

import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * The members of the cluster, the IDs of removed members, and the cluster version. Membership
 * commands never change the store revision. The apply thread writes, and any thread reads.
 */
public final class Membership {
    private static final byte[] REMOVED_VALUE = MetaStore.key("removed");
    private static final byte[] CLUSTER_VERSION_KEY = MetaStore.key("clusterVersion");

    private volatile Map<Long, Member> members;
    private volatile Set<Long> removedIds;
    private volatile Optional<String> clusterVersion;

    public Membership(ReadView view) {
        TreeMap<Long, Member> loadedMembers = newMemberMap();
        try (Cursor cursor = view.cursor(Keyspaces.MEMBERS, null, null, false)) {
            while (cursor.next()) {
                Member member = MemberJson.read(cursor.value());
                loadedMembers.put(member.id(), member);
            }
        }
        members = Collections.unmodifiableMap(loadedMembers);
        removedIds = loadRemovedIds(view);
        clusterVersion =
                Optional.ofNullable(view.get(Keyspaces.CLUSTER, CLUSTER_VERSION_KEY))
                        .map(bytes -> new String(bytes, StandardCharsets.UTF_8));
    }

    /**
     * Creates a membership that is not backed by a store.
     *
     * @param clusterVersion empty if it has not been decided
     */
    public Membership(List<Member> members, Set<Long> removedIds, String clusterVersion) {
        TreeMap<Long, Member> membersById = newMemberMap();
        members.forEach(member -> membersById.put(member.id(), member));
        this.members = Collections.unmodifiableMap(membersById);
        this.removedIds = Set.copyOf(removedIds);
        this.clusterVersion = Optional.of(clusterVersion).filter(version -> !version.isEmpty());
    }

    private Membership(Membership source) {
        members = source.members;
        removedIds = source.removedIds;
        clusterVersion = source.clusterVersion;
    }

    /**
     * Returns the members that would result from applying the changes, without modifying this
     * instance. Changes that would be rejected are ignored.
     */
    public List<Member> membersAfter(List<Command> changes, int maxLearners) {
        Membership copy = new Membership(this);
        WriteBatch discardedBatch = new WriteBatch();
        for (Command change : changes) {
            try {
                switch (change) {
                    case Command.MemberAdd add -> copy.apply(add, maxLearners, discardedBatch);
                    case Command.MemberRemove remove -> copy.apply(remove, discardedBatch);
                    case Command.MemberUpdate update -> copy.apply(update, discardedBatch);
                    case Command.MemberPromote promote -> copy.apply(promote, discardedBatch);
                    default -> {}
                }
            } catch (EtcdException rejected) {
                // A rejected change has no effect, here as in the apply loop.
            }
        }
        return copy.members();
    }

    private static Set<Long> loadRemovedIds(ReadView view) {
        Set<Long> loadedIds = new HashSet<>();
        try (Cursor cursor = view.cursor(Keyspaces.MEMBERS_REMOVED, null, null, false)) {
            while (cursor.next()) {
                String id = new String(cursor.key(), StandardCharsets.UTF_8);
                try {
                    loadedIds.add(Long.parseUnsignedLong(id, 16));
                } catch (NumberFormatException e) {
                    throw RecordReader.malformedRecordException(Keyspaces.MEMBERS_REMOVED, id);
                }
            }
        }
        return Set.copyOf(loadedIds);
    }

    public boolean isRemoved(long id) {
        return removedIds.contains(id);
    }

    public Set<Long> removedIds() {
        return removedIds;
    }

    public List<Member> members() {
        return List.copyOf(members.values());
    }

    public Optional<String> clusterVersion() {
        return clusterVersion;
    }

    public void apply(Command.MemberAdd add, int maxLearners, WriteBatch batch) {
        Member member = add.member();
        // The ID of a removed member cannot be reused.
        if (removedIds.contains(member.id())) throw EtcdError.MEMBER_NOT_FOUND.exception();
        if (members.containsKey(member.id())) throw EtcdError.MEMBER_EXISTS.exception();
        requireUniquePeerUrls(member.id(), member.peerUrls());
        long learnerCount = members.values().stream().filter(Member::learner).count();
        if (member.learner() && learnerCount >= maxLearners) {
            throw EtcdError.TOO_MANY_LEARNERS.exception();
        }
        save(member, batch);
    }

    public void apply(Command.MemberRemove remove, WriteBatch batch) {
        Member member = requireMember(remove.id());
        TreeMap<Long, Member> remainingMembers = newMemberMap();
        remainingMembers.putAll(members);
        remainingMembers.remove(member.id());
        // Raft needs at least one voter. The check before the proposal may have seen an older
        // membership.
        if (!member.learner() && remainingMembers.values().stream().allMatch(Member::learner)) {
            throw EtcdError.NOT_ENOUGH_STARTED.exception();
        }
        Set<Long> newRemovedIds = new HashSet<>(removedIds);
        newRemovedIds.add(member.id());
        batch.delete(Keyspaces.MEMBERS, memberKey(member.id()));
        batch.put(Keyspaces.MEMBERS_REMOVED, memberKey(member.id()), REMOVED_VALUE);
        removedIds = Set.copyOf(newRemovedIds);
        members = Collections.unmodifiableMap(remainingMembers);
    }

    public void apply(Command.MemberUpdate update, WriteBatch batch) {
        Member currentMember = requireMember(update.id());
        requireUniquePeerUrls(currentMember.id(), update.peerUrls());
        save(
                new Member(
                        currentMember.id(),
                        currentMember.name(),
                        update.peerUrls(),
                        currentMember.clientUrls(),
                        currentMember.learner()),
                batch);
    }

    public void apply(Command.MemberPromote promote, WriteBatch batch) {
        Member currentMember = requireMember(promote.id());
        if (!currentMember.learner()) throw EtcdError.MEMBER_NOT_LEARNER.exception();
        save(
                new Member(
                        currentMember.id(),
                        currentMember.name(),
                        currentMember.peerUrls(),
                        currentMember.clientUrls(),
                        false),
                batch);
    }

    private Member requireMember(long id) {
        Member member = members.get(id);
        if (member == null) throw EtcdError.MEMBER_NOT_FOUND.exception();
        return member;
    }

    private void requireUniquePeerUrls(long id, List<String> urls) {
        for (Member other : members.values()) {
            if (other.id() != id && !Collections.disjoint(other.peerUrls(), urls)) {
                throw EtcdError.PEER_URL_EXISTS.exception();
            }
        }
    }

    public void apply(Command.MemberAttributes command, WriteBatch batch) {
        Member currentMember = requireMember(command.id());
        save(
                new Member(
                        currentMember.id(),
                        command.name(),
                        currentMember.peerUrls(),
                        command.clientUrls(),
                        currentMember.learner()),
                batch);
    }

    public void apply(Command.ClusterVersion command, WriteBatch batch) {
        RequestValidator.checkVersion(command.version());
        byte[] version = command.version().getBytes(StandardCharsets.UTF_8);
        batch.put(Keyspaces.CLUSTER, CLUSTER_VERSION_KEY, version);
        clusterVersion = Optional.of(command.version());
    }

    private void save(Member member, WriteBatch batch) {
        TreeMap<Long, Member> updatedMembers = newMemberMap();
        updatedMembers.putAll(members);
        updatedMembers.put(member.id(), member);
        batch.put(Keyspaces.MEMBERS, memberKey(member.id()), MemberJson.write(member));
        members = Collections.unmodifiableMap(updatedMembers);
    }

    private static TreeMap<Long, Member> newMemberMap() {
        return new TreeMap<>(Long::compareUnsigned);
    }

    private static byte[] memberKey(long id) {
        return MetaStore.key(Long.toHexString(id));
    }
}
