<?xml version="1.0" encoding="UTF-8"?>
<!-- A RabbitMQ queue into Writ, and a topic into a queue. See docs/how-to/connectors.md. -->
<beans xmlns="http://www.springframework.org/schema/beans" xmlns:p="http://www.springframework.org/schema/p"
       xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
       xmlns:int="http://www.springframework.org/schema/integration"
       xmlns:int-amqp="http://www.springframework.org/schema/integration/amqp"
       xsi:schemaLocation="
  http://www.springframework.org/schema/beans https://www.springframework.org/schema/beans/spring-beans.xsd
  http://www.springframework.org/schema/integration https://www.springframework.org/schema/integration/spring-integration.xsd
  http://www.springframework.org/schema/integration/amqp https://www.springframework.org/schema/integration/amqp/spring-integration-amqp.xsd">

  <import resource="writ.xml"/>

  <bean id="rabbit" class="org.springframework.amqp.rabbit.connection.CachingConnectionFactory" p:uri="${rabbitmq.url}"
        p:publisherConfirmType="CORRELATED" p:publisherReturns="true"/>

  <!-- In. A message is acknowledged after Writ has stored it. The gateway passes its body on without decoding it,
       in a list of one message, or of those that Spring's BatchingRabbitTemplate has packed into it. -->
  <bean class="org.springframework.amqp.rabbit.listener.SimpleMessageListenerContainer" p:connectionFactory-ref="rabbit"
        p:queueNames="${rabbitmq.in}" p:missingQueuesFatal="false" p:prefetchCount="100" p:messageListener-ref="listener"
        p:consumerBatchEnabled="true" p:batchSize="1"/>
  <int:gateway id="listener" service-interface="org.springframework.amqp.core.BatchMessageListener" default-request-channel="messages"/>
  <int:chain input-channel="messages" output-channel="toWrit">
    <int:splitter/>
    <int:header-enricher>
      <!-- The parts of a batch share its ID. The client turns bytes that are not UTF-8 into U+FFFD, so such IDs are ambiguous. -->
      <int:header name="message-id" expression="(payload.messageProperties.messageId ?: '') == '' ? null :
          payload.messageProperties.messageId + (headers.sequenceNumber gt 1 ? '/' + headers.sequenceNumber : '') +
          (payload.messageProperties.messageId.contains('&#xFFFD;') ?
           '/' + T(org.springframework.util.DigestUtils).md5DigestAsHex(payload.body) : '')"/>
      <int:header name="key" expression="payload.messageProperties.receivedRoutingKey"/>
      <int:header name="traceparent" expression="payload.messageProperties.headers['traceparent']"/>
    </int:header-enricher>
    <int:transformer expression="payload.body"/>
  </int:chain>

  <!-- Out. A message that is not confirmed, or that reaches no queue, is sent again. -->
  <bean id="publisher" class="org.springframework.amqp.rabbit.core.RabbitTemplate" p:connectionFactory-ref="rabbit"
        p:mandatory="true" p:usePublisherConnection="true"/>
  <int:header-enricher input-channel="fromWrit" output-channel="publish">
    <int:header name="amqp_messageId" expression="headers.record"/>
    <int:header name="contentType" value="application/json"/>
  </int:header-enricher>
  <int-amqp:outbound-channel-adapter id="publish" amqp-template="publisher" routing-key="${rabbitmq.out}"
      default-delivery-mode="PERSISTENT" mapped-request-headers="amqp_messageId, contentType, traceparent" headers-last="true"
      confirm-correlation-expression="headers.record" wait-for-confirm="true" confirm-timeout="60000"/>
</beans>
