<?xml version="1.0" encoding="UTF-8"?>
<!DOCTYPE module PUBLIC "-//Checkstyle//DTD Checkstyle Configuration 1.3//EN" "https://checkstyle.org/dtds/configuration_1_3.dtd">
<!-- Style rules that google-java-format does not cover. The profile analysis runs them. -->
<module name="Checker">
  <module name="TreeWalker">
    <module name="NeedBraces">
      <property name="allowSingleLineStatement" value="true"/>
    </module>
    <!-- NeedBraces does not recognize a single-line statement that is itself the body of an else branch or a loop. -->
    <module name="SuppressionXpathSingleFilter">
      <property name="checks" value="NeedBraces"/>
      <property name="query" value="//(LITERAL_IF | LITERAL_FOR | LITERAL_WHILE)[not(parent::SLIST)]"/>
    </module>
    <module name="MatchXpath">
      <property name="query" value="//VARIABLE_DEF[MODIFIERS/LITERAL_STATIC][TYPE/DOT[IDENT[@text='System']][IDENT[@text='Logger']]][matches(IDENT/@text, '^[A-Z_]+$')][IDENT/@text!='LOG']"/>
      <message key="matchxpath.match" value="Name the logger LOG."/>
    </module>
    <module name="MatchXpath">
      <property name="id" value="threadYield"/>
      <property name="query" value="//METHOD_CALL/DOT[IDENT[@text='Thread']][IDENT[@text='yield']]"/>
      <message key="matchxpath.match" value="Thread.yield() starves other virtual threads; use FairYield."/>
    </module>
  </module>
  <module name="SuppressionSingleFilter">
    <property name="id" value="threadYield"/>
    <property name="files" value="src/test/"/>
  </module>
</module>
