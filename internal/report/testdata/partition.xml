<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="peerlab" tests="11" failures="1" errors="1" time="12.000">
  <testsuite name="partition and heal" tests="11" failures="1" errors="1" skipped="1" time="12.000" timestamp="2026-11-02T14:02:00">
    <properties>
      <property name="file" value="examples/partition and heal.lab"></property>
      <property name="runner" value="process"></property>
      <property name="version" value="v0.5.0"></property>
      <property name="seed" value="7"></property>
      <property name="peers" value="5"></property>
      <property name="events" value="168"></property>
    </properties>
    <testcase name="11: all     init" classname="everyone is here" file="examples/partition and heal.lab" time="0.210"></testcase>
    <testcase name="12: expect  all within 10s members alive = 5" classname="everyone is here" file="examples/partition and heal.lab" time="0.240"></testcase>
    <testcase name="15: lab     partition alice bob | carol dave erin" classname="the split" file="examples/partition and heal.lab" time="0.004"></testcase>
    <testcase name="16: expect  alice,bob within 20s members alive = 2" classname="the split" file="examples/partition and heal.lab" time="2.100"></testcase>
    <testcase name="18: alice   msg &#34;left side&#34;" classname="the split" file="examples/partition and heal.lab" time="1.900"></testcase>
    <testcase name="23: lab     heal" classname="healed" file="examples/partition and heal.lab" time="0.003"></testcase>
    <testcase name="24: expect  all within 10s members alive = 5" classname="healed" file="examples/partition and heal.lab" time="0.640"></testcase>
    <testcase name="27: expect  all within 1s members alive = 5" classname="healed" file="examples/partition and heal.lab" time="1.000">
      <failure message="expected members alive = 5 at all within 1s" type="step">expected members alive = 5 at all within 1s&#xA;alice: 4 alive (alice bob dave erin), 1 lost (carol)&#xA;bob: 4 alive (alice bob dave erin), 1 lost (carol)</failure>
    </testcase>
    <testcase name="28: carol   msg bye" classname="healed" file="examples/partition and heal.lab" time="0.000">
      <skipped></skipped>
    </testcase>
    <testcase name="invariant per-sender-order" classname="invariants" time="0.000"></testcase>
    <testcase name="invariant no-false-death" classname="invariants" time="0.000">
      <error message="alice declared carol lost, but carol was running" type="problem">alice declared carol lost, but carol was running&#xA;    2.900s alice: lost peer=carol</error>
    </testcase>
    <system-out>measure detect: p50 1.42s, p95 1.45s, max 1.45s, min 1.4s, mean 1.423333333s, of 3&#xA;</system-out>
  </testsuite>
</testsuites>
