<?xml version="1.0" encoding="UTF-8"?>
<!-- SPDX-License-Identifier: Apache-2.0 -->
<!-- What commands log is what their users see. The output is followed, since it changes with each command. -->
<Configuration>
  <Appenders>
    <Console name="out" target="SYSTEM_OUT" follow="true">
      <PatternLayout pattern="%level %msg%n"/>
    </Console>
  </Appenders>
  <Loggers>
    <Root level="error">
      <AppenderRef ref="out"/>
    </Root>
    <Logger name="org.apache.storm.command" level="info"/>
  </Loggers>
</Configuration>
