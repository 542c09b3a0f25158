<?xml version="1.0" encoding="utf-8"?>
<!-- Permitted differences from the released packages. A comment before each Suppression explains why no program breaks. -->
<Suppressions xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xmlns:xsd="http://www.w3.org/2001/XMLSchema">
</Suppressions>
