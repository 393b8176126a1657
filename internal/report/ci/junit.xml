{{define "result"}}{{$verdict := verdict .}}{{$text := text .}}{{if eq $verdict "skipped"}}
      <skipped{{with .Err}} message="{{xml .}}"{{end}}></skipped>
    {{else if $verdict}}
      <{{$verdict}}{{with .Err}} message="{{xml .}}"{{end}} type="{{if .Outside}}problem{{else}}step{{end}}">{{$text}}</{{$verdict}}>
    {{else if $text}}
      <system-out>{{$text}}</system-out>
    {{end}}{{end -}}
<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="peerlab" tests="{{len .Cases}}" failures="{{.Number "failure"}}" errors="{{.Number "error"}}" time="{{seconds .Duration}}">
{{range .Suites}}  <testsuite name="{{xml .Title}}" tests="{{len .Cases}}" failures="{{.Number "failure"}}" errors="{{.Number "error"}}" skipped="{{.Number "skipped"}}" time="{{seconds .Duration}}"{{if not .Start.IsZero}} timestamp="{{.Start.UTC.Format "2006-01-02T15:04:05"}}"{{end}}>
    <properties>
{{with .File}}      <property name="file" value="{{xml .}}"></property>
{{end}}{{with .Runner}}      <property name="runner" value="{{xml .}}"></property>
{{end}}{{range .Settings.List}}      <property name="{{xml .Name}}" value="{{xml .Value}}"></property>
{{end}}{{with .Version}}      <property name="version" value="{{xml .}}"></property>
{{end}}      <property name="seed" value="{{.Seed}}"></property>
      <property name="peers" value="{{len .Peers}}"></property>
      <property name="events" value="{{len .Events}}"></property>
    </properties>
{{range .Cases}}    <testcase name="{{xml .Text}}" classname="{{xml .Section}}"{{with .File}} file="{{xml .}}"{{end}} time="{{seconds .Duration}}">{{template "result" .}}</testcase>
{{end}}{{if .Measures}}    <system-out>{{range .Measures}}measure {{if .Samples}}{{xml .Name}}: p50 {{exact . .P50}}, p95 {{exact . .P95}}, max {{exact . .Max}}, min {{exact . .Min}}, mean {{exact . .Mean}}, of {{.Count}}{{with .Missed}}, {{.}} missed{{end}}{{else}}{{xml .String}}{{end}}{{range .Warnings}}; {{xml .Text}}{{end}}&#xA;{{end}}</system-out>
{{end}}  </testsuite>
{{end}}</testsuites>
