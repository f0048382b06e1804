<?xml version="1.0" encoding="UTF-8"?>
<!-- SPDX-License-Identifier: Apache-2.0 -->
<!-- Logging of a worker. The supervisor passes workers.artifacts, storm.id,
     worker.port, logfile.name and logging.sensitivity as system properties.
     No shutdown hook: the worker itself still logs while it shuts down. -->
<Configuration monitorInterval="60" shutdownHook="disable">
  <Properties>
    <Property name="folder">${sys:workers.artifacts}/${sys:storm.id}/${sys:worker.port}</Property>
    <Property name="base">${folder}/${sys:logfile.name:-worker.log}</Property>
    <Property name="line">%d{yyyy-MM-dd HH:mm:ss.SSS} %c{1.} %t [%p] [${sys:logging.sensitivity:-S3}] %msg%n</Property>
  </Properties>
  <Appenders>
    <RollingFile name="worker" fileName="${base}" filePattern="${base}.%i.gz" immediateFlush="true">
      <PatternLayout pattern="${line}"/>
      <SizeBasedTriggeringPolicy size="100 MB"/>
      <DefaultRolloverStrategy max="9"/>
    </RollingFile>
    <RollingFile name="metrics" fileName="${base}.metrics" filePattern="${base}.metrics.%i.gz" createOnDemand="true">
      <PatternLayout pattern="%d %msg%n"/>
      <SizeBasedTriggeringPolicy size="2 MB"/>
      <DefaultRolloverStrategy max="9"/>
    </RollingFile>
    <!-- Only a stock supervisor's log writer uses these two, hence on demand:
         gust captures a worker's output itself and must find no second writer. -->
    <RollingFile name="stdout" fileName="${base}.out" filePattern="${base}.out.%i.gz" createOnDemand="true">
      <PatternLayout pattern="%msg%n"/>
      <SizeBasedTriggeringPolicy size="100 MB"/>
      <DefaultRolloverStrategy max="4"/>
    </RollingFile>
    <RollingFile name="stderr" fileName="${base}.err" filePattern="${base}.err.%i.gz" createOnDemand="true">
      <PatternLayout pattern="%msg%n"/>
      <SizeBasedTriggeringPolicy size="100 MB"/>
      <DefaultRolloverStrategy max="4"/>
    </RollingFile>
  </Appenders>
  <Loggers>
    <Root level="info">
      <AppenderRef ref="worker"/>
    </Root>
    <Logger name="org.apache.storm.metric.LoggingMetricsConsumer" level="info" additivity="false">
      <AppenderRef ref="metrics"/>
    </Logger>
    <Logger name="STDOUT" level="info" additivity="false">
      <AppenderRef ref="stdout"/>
    </Logger>
    <Logger name="STDERR" level="info" additivity="false">
      <AppenderRef ref="stderr"/>
    </Logger>
  </Loggers>
</Configuration>
