# Images for activity/kubernetes.yaml and metrics/kubernetes.yaml. Choose one with --target.
FROM node:26-slim AS clients
WORKDIR /app
COPY package.json package-lock.json ./
RUN npm ci
COPY lib lib
COPY activity activity
COPY metrics metrics
USER 1000
ENTRYPOINT ["node", "--disable-warning=TimeoutNegativeWarning"]

FROM eclipse-temurin:21-jdk AS streams
WORKDIR /app
COPY --from=apache/kafka:4.3.1 /opt/kafka/libs libs
COPY activity/ActivityCounts.java .
USER 1000
ENTRYPOINT ["java", "-cp", "libs/*", "ActivityCounts.java"]
