<?xml version="1.0" encoding="UTF-8"?>
<!-- SPDX-License-Identifier: Apache-2.0 -->
<!-- Logging of Storm's own daemons: one file a daemon in storm.log.dir, named by logfile.name. -->
<Configuration monitorInterval="60">
  <Properties>
    <Property name="base">${sys:storm.log.dir}/${sys:logfile.name:-daemon.log}</Property>
  </Properties>
  <Appenders>
    <RollingFile name="daemon" fileName="${base}" filePattern="${base}.%i.gz">
      <PatternLayout pattern="%d{yyyy-MM-dd HH:mm:ss.SSS} %c{1.} %t [%p] %msg%n"/>
      <SizeBasedTriggeringPolicy size="100 MB"/>
      <DefaultRolloverStrategy max="9"/>
    </RollingFile>
  </Appenders>
  <Loggers>
    <Root level="info">
      <AppenderRef ref="daemon"/>
    </Root>
  </Loggers>
</Configuration>
