<?xml version="1.0" encoding="utf-8"?>
<!-- Intended differences from the release's packages. A comment before each Suppression gives the reason; see README.md. -->
<Suppressions xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xmlns:xsd="http://www.w3.org/2001/XMLSchema">
</Suppressions>
