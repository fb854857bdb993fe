# A plugin image. Build it beside a directory plugins/ that has one subdirectory of jars for each plugin.
FROM busybox:1.37
COPY plugins /plugins
