# In a copy of this directory: npm pack "$(npm root -g)/perdure" && docker build .
FROM node:22-slim
COPY --from=docker.io/restic/restic:0.18.1 /usr/bin/restic /usr/local/bin/
# restic verifies TLS with the system's CAs, which this base image lacks.
RUN mkdir -p /etc/ssl/certs && node -p 'tls.rootCertificates.join("\n")' >/etc/ssl/certs/ca-certificates.crt
COPY perdure-*.tgz /tmp/
RUN npm install --global /tmp/perdure-*.tgz && npm cache clean --force
USER 65532
ENTRYPOINT ["perdure"]
