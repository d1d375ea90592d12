# In a checkout: npm ci && npm pack --pack-destination examples/operator && docker build examples/operator
FROM node:22-slim
COPY perdure-*.tgz /tmp/
RUN npm install --global /tmp/perdure-*.tgz && npm cache clean --force
USER 65532
ENTRYPOINT ["perdure"]
