package io.quorate.etcd.windows;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.SeekableByteChannel;
import java.nio.channels.WritableByteChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.AccessMode;
import java.nio.file.CopyOption;
import java.nio.file.DirectoryStream;
import java.nio.file.FileStore;
import java.nio.file.FileSystem;
import java.nio.file.FileSystemAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.nio.file.StandardCopyOption;
import java.nio.file.WatchService;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.FileAttributeView;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.UserPrincipalLookupService;
import java.nio.file.spi.FileSystemProvider;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.StreamSupport;

/**
 * Applies Windows' rules for files to a JVM on another system. Select it with the system property
 * {@code java.nio.file.spi.DefaultFileSystemProvider}. Thread-safe.
 *
 * <ul>
 *   <li>Files have neither POSIX attributes nor file keys.
 *   <li>A directory cannot be opened, and a rename cannot replace it.
 *   <li>A rename cannot replace an open file.
 *   <li>A directory that holds an open file can be neither renamed nor deleted. That includes a
 *       deleted file, whose name stays until it is closed.
 *   <li>A read-only channel cannot be synced. Windows skips the sync, and this class throws.
 * </ul>
 *
 * <p>It does not see {@code java.io} streams, mappings, locks, path syntax or other processes.
 */
public final class WindowsFileRules extends FileSystemProvider {
    private final FileSystemProvider host;
    private final FileSystem hostFileSystem;
    private final FileSystem fileSystem = new RestrictedFileSystem();

    /** The absolute host path of each channel that may still be open. */
    private final Map<FileChannel, Path> channels = new ConcurrentHashMap<>();

    public WindowsFileRules(FileSystemProvider host) {
        this.host = host;
        this.hostFileSystem = host.getFileSystem(URI.create("file:///"));
    }

    @Override
    public FileChannel newFileChannel(
            Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes)
            throws IOException {
        rejectAttributes(attributes);
        if (Files.isDirectory(unwrap(path))) throw denied(path, "it is a directory");
        FileChannel channel = host.newFileChannel(unwrap(path), options);
        channels.keySet().removeIf(other -> !other.isOpen());
        channels.put(channel, absolute(path));
        boolean isWritable = options.contains(WRITE) || options.contains(APPEND);
        return isWritable ? channel : new ReadOnlyChannel(channel, path);
    }

    @Override
    public void createDirectory(Path path, FileAttribute<?>... attributes) throws IOException {
        rejectAttributes(attributes);
        host.createDirectory(unwrap(path));
    }

    @Override
    public void move(Path from, Path to, CopyOption... options) throws IOException {
        if (isInUse(to)) throw denied(to, "it is open");
        if (Files.isDirectory(unwrap(to))
                && List.of(options).contains(StandardCopyOption.ATOMIC_MOVE)) {
            throw denied(to, "it is a directory");
        }
        rejectDirectoryInUse(from);
        host.move(unwrap(from), unwrap(to), options);
        channels.replaceAll((_, path) -> path.equals(absolute(from)) ? absolute(to) : path);
    }

    @Override
    public void delete(Path path) throws IOException {
        rejectDirectoryInUse(path);
        host.delete(unwrap(path));
    }

    @Override
    public <A extends BasicFileAttributes> A readAttributes(
            Path path, Class<A> type, LinkOption... options) throws IOException {
        if (type == PosixFileAttributes.class) throw new UnsupportedOperationException("posix");
        A attributes = host.readAttributes(unwrap(path), type, options);
        return proxy(
                type,
                (_, method, arguments) ->
                        method.getName().equals("fileKey")
                                ? null
                                : method.invoke(attributes, arguments));
    }

    @Override
    public Map<String, Object> readAttributes(Path path, String names, LinkOption... options)
            throws IOException {
        rejectPosixView(names);
        return host.readAttributes(unwrap(path), names, options);
    }

    @Override
    public void setAttribute(Path path, String name, Object value, LinkOption... options)
            throws IOException {
        rejectPosixView(name);
        host.setAttribute(unwrap(path), name, value, options);
    }

    @Override
    public <V extends FileAttributeView> V getFileAttributeView(
            Path path, Class<V> type, LinkOption... options) {
        if (type == PosixFileAttributeView.class) return null;
        return host.getFileAttributeView(unwrap(path), type, options);
    }

    private static void rejectAttributes(FileAttribute<?>[] attributes) {
        if (attributes.length > 0) throw new UnsupportedOperationException(attributes[0].name());
    }

    private static void rejectPosixView(String attribute) {
        if (attribute.matches("(unix|posix):.*")) {
            throw new UnsupportedOperationException(attribute);
        }
    }

    private void rejectDirectoryInUse(Path path) throws IOException {
        if (Files.isDirectory(unwrap(path)) && isInUse(path)) {
            throw denied(path, "it holds an open file");
        }
    }

    /** Returns whether a path is an open file, or a directory that holds one. */
    private boolean isInUse(Path path) {
        Path prefix = absolute(path);
        return channels.entrySet().stream()
                .anyMatch(entry -> entry.getKey().isOpen() && entry.getValue().startsWith(prefix));
    }

    private static Path absolute(Path path) {
        return unwrap(path).toAbsolutePath().normalize();
    }

    private static IOException denied(Path path, String reason) {
        return new AccessDeniedException(path.toString(), null, reason);
    }

    /** Only {@link #force} differs from the channel that it wraps. */
    private static final class ReadOnlyChannel extends FileChannel {
        private final FileChannel channel;
        private final Path path;

        ReadOnlyChannel(FileChannel channel, Path path) {
            this.channel = channel;
            this.path = path;
        }

        @Override
        public void force(boolean metadata) {
            throw new AssertionError(
                    "Windows would not sync " + path + ", which is open only for reading");
        }

        @Override
        public int read(ByteBuffer target) throws IOException {
            return channel.read(target);
        }

        @Override
        public int read(ByteBuffer target, long position) throws IOException {
            return channel.read(target, position);
        }

        @Override
        public long read(ByteBuffer[] targets, int offset, int length) throws IOException {
            return channel.read(targets, offset, length);
        }

        @Override
        public int write(ByteBuffer source) throws IOException {
            return channel.write(source);
        }

        @Override
        public int write(ByteBuffer source, long position) throws IOException {
            return channel.write(source, position);
        }

        @Override
        public long write(ByteBuffer[] sources, int offset, int length) throws IOException {
            return channel.write(sources, offset, length);
        }

        @Override
        public long position() throws IOException {
            return channel.position();
        }

        @Override
        public long size() throws IOException {
            return channel.size();
        }

        @Override
        public FileChannel position(long position) throws IOException {
            return channel.position(position);
        }

        @Override
        public FileChannel truncate(long size) throws IOException {
            return channel.truncate(size);
        }

        @Override
        public long transferTo(long position, long count, WritableByteChannel target)
                throws IOException {
            return channel.transferTo(position, count, target);
        }

        @Override
        public long transferFrom(ReadableByteChannel source, long position, long count)
                throws IOException {
            return channel.transferFrom(source, position, count);
        }

        @Override
        public MappedByteBuffer map(MapMode mode, long position, long size) throws IOException {
            return channel.map(mode, position, size);
        }

        @Override
        public FileLock lock(long position, long size, boolean shared) throws IOException {
            return channel.lock(position, size, shared);
        }

        @Override
        public FileLock tryLock(long position, long size, boolean shared) throws IOException {
            return channel.tryLock(position, size, shared);
        }

        @Override
        protected void implCloseChannel() throws IOException {
            channel.close();
        }
    }

    // The rest only delegates, and makes each path lead back to this provider.

    private static <T> T proxy(Class<T> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(null, new Class<?>[] {type}, handler));
    }

    private Path wrap(Path path) {
        return proxy(Path.class, new PathHandler(path));
    }

    private static Path unwrap(Path path) {
        if (!Proxy.isProxyClass(path.getClass())) return path;
        return ((PathHandler) Proxy.getInvocationHandler(path)).path;
    }

    private final class PathHandler implements InvocationHandler {
        private static final Set<String> DEFAULT_METHODS =
                Set.of("toFile", "iterator", "forEach", "spliterator");

        private final Path path;

        PathHandler(Path path) {
            this.path = path;
        }

        @Override
        public Object invoke(Object self, Method method, Object[] arguments) throws Throwable {
            if (method.getName().equals("getFileSystem")) return fileSystem;
            if (DEFAULT_METHODS.contains(method.getName())) {
                return InvocationHandler.invokeDefault(self, method, arguments);
            }
            for (int i = 0; arguments != null && i < arguments.length; i++) {
                if (arguments[i] instanceof Path other) arguments[i] = unwrap(other);
            }
            try {
                Object result = method.invoke(path, arguments);
                return result instanceof Path other ? wrap(other) : result;
            } catch (InvocationTargetException e) {
                throw e.getCause();
            }
        }
    }

    @Override
    public DirectoryStream<Path> newDirectoryStream(
            Path directory, DirectoryStream.Filter<? super Path> filter) throws IOException {
        var entries = host.newDirectoryStream(unwrap(directory), path -> filter.accept(wrap(path)));
        return new DirectoryStream<>() {
            @Override
            public Iterator<Path> iterator() {
                return StreamSupport.stream(entries.spliterator(), false)
                        .map(path -> wrap(path))
                        .iterator();
            }

            @Override
            public void close() throws IOException {
                entries.close();
            }
        };
    }

    @Override
    public SeekableByteChannel newByteChannel(
            Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes)
            throws IOException {
        return newFileChannel(path, options, attributes);
    }

    @Override
    public String getScheme() {
        return "file";
    }

    @Override
    public FileSystem newFileSystem(URI uri, Map<String, ?> environment) {
        throw new FileSystemAlreadyExistsException();
    }

    @Override
    public FileSystem getFileSystem(URI uri) {
        return fileSystem;
    }

    @Override
    public Path getPath(URI uri) {
        return wrap(host.getPath(uri));
    }

    @Override
    public void copy(Path from, Path to, CopyOption... options) throws IOException {
        host.copy(unwrap(from), unwrap(to), options);
    }

    @Override
    public Path readSymbolicLink(Path link) throws IOException {
        return wrap(host.readSymbolicLink(unwrap(link)));
    }

    @Override
    public boolean isSameFile(Path first, Path second) throws IOException {
        return host.isSameFile(unwrap(first), unwrap(second));
    }

    @Override
    public boolean isHidden(Path path) throws IOException {
        return host.isHidden(unwrap(path));
    }

    @Override
    public FileStore getFileStore(Path path) throws IOException {
        return host.getFileStore(unwrap(path));
    }

    @Override
    public void checkAccess(Path path, AccessMode... modes) throws IOException {
        host.checkAccess(unwrap(path), modes);
    }

    private final class RestrictedFileSystem extends FileSystem {
        @Override
        public Set<String> supportedFileAttributeViews() {
            return Set.of("basic");
        }

        @Override
        public FileSystemProvider provider() {
            return WindowsFileRules.this;
        }

        @Override
        public Path getPath(String first, String... more) {
            return wrap(hostFileSystem.getPath(first, more));
        }

        @Override
        public void close() {
            throw new UnsupportedOperationException();
        }

        @Override
        public boolean isOpen() {
            return true;
        }

        @Override
        public boolean isReadOnly() {
            return false;
        }

        @Override
        public String getSeparator() {
            return "/";
        }

        @Override
        public Iterable<Path> getRootDirectories() {
            return List.of(getPath("/"));
        }

        @Override
        public Iterable<FileStore> getFileStores() {
            return hostFileSystem.getFileStores();
        }

        @Override
        public PathMatcher getPathMatcher(String pattern) {
            return hostFileSystem.getPathMatcher(pattern);
        }

        @Override
        public UserPrincipalLookupService getUserPrincipalLookupService() {
            return hostFileSystem.getUserPrincipalLookupService();
        }

        @Override
        public WatchService newWatchService() {
            throw new UnsupportedOperationException();
        }
    }
}
