# In a copy of this directory: npm pack "$(npm root -g)/perdure" && docker build .
FROM node:22-slim
COPY perdure-*.tgz /tmp/
RUN npm install --global /tmp/perdure-*.tgz && npm cache clean --force
USER 65532
ENTRYPOINT ["perdure"]
