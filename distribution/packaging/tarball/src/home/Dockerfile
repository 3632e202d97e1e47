# Builds a container image of the installation in this directory, with the plugins that are installed in it:
#
#   docker build -t quorate .
#
# The tag must begin with the etcd version, because kubeadm chooses the server's flags by it.
# The tarball without a Java runtime needs a base that has one: --build-arg BASE=eclipse-temurin:25-jre
ARG BASE=debian:13-slim
FROM $BASE

ARG INSTALLATION=/opt/quorate
LABEL org.opencontainers.image.title=
LABEL org.opencontainers.image.version=
LABEL org.opencontainers.image.licenses=
LABEL org.opencontainers.image.authors=

# A new volume inherits the owner of its mount point. The link keeps "docker exec NAME bin/sh" of older guides working.
RUN echo 'etcd:x:65532:65532::/var/lib/etcd:/bin/sh' >>/etc/passwd && echo 'etcd:x:65532:' >>/etc/group && \
    install -d -o etcd -g etcd -m 700 /etcd-data && install -d -o etcd -g etcd /var/lib/etcd && \
    ln -s /bin /var/lib/etcd/bin

COPY . $INSTALLATION

# The AOT caches are valid only for this runtime. A program whose training run fails starts without a cache.
RUN chmod -R a+rX "$INSTALLATION" && ln -s "$INSTALLATION"/bin/etcd* /usr/local/bin && \
    if [ -d "$INSTALLATION/runtime" ]; then touch "$INSTALLATION/runtime/pinned"; fi && \
    etcd --version && \
    for program in "$INSTALLATION"/bin/etcd*; do QUORATE_AOT=record "$program" || true; done

# As in etcd's image, the default user is root, which kubeadm requires. Elsewhere, run it as 65532:65532.
ENV LANG=C.UTF-8
WORKDIR /var/lib/etcd
EXPOSE 2379 2380
ENTRYPOINT []
CMD ["/usr/local/bin/etcd"]
