<?xml version="1.0" encoding="UTF-8"?>
<!-- SPDX-License-Identifier: Apache-2.0 -->
<!-- The logging of a twin until it becomes a worker: none, in no file. -->
<Configuration name="gust-quiet" status="off" shutdownHook="disable">
  <Appenders>
    <Null name="none"/>
  </Appenders>
  <Loggers>
    <Root level="off">
      <AppenderRef ref="none"/>
    </Root>
  </Loggers>
</Configuration>
