# One image per version; 2.9.0 also reads and writes data format 2.
#   docker build --build-arg VERSION=2.8.1 -t registry.example.com/ledger-store:2.8.1 examples/ledger-store
# Keep the name ledger-store, which selects its DataProfile, and put the image into ledger-store.yaml.
FROM node:22-slim
ARG VERSION=2.9.0
ENV LEDGER_VERSION=$VERSION
COPY server.mjs /opt/ledger-store/
COPY app /opt/ledger-store/app
EXPOSE 8080
ENTRYPOINT ["node", "/opt/ledger-store/server.mjs"]
