namespace Orleans.Doozer.Providers.Tests;

/// <summary>Tests which sequences of builds may use a storage. A build is a list of members, such as "0=Name 1=Email".</summary>
public sealed class MemberRecordTests
{
    /// <summary>An exclamation mark accepts a name, and a member without an ID is only a name.</summary>
    [Theory]
    [InlineData("0=A > 0=B", "A")]
    [InlineData("0=A > 0=a", null)]
    [InlineData("0=A > 0=A 1=B > 0=A", null)]
    [InlineData("0=A 1=B > 0=A > 0=A 1=C", "B")]
    [InlineData("0=A 1=B > 0=B", null)]
    [InlineData("0=A 1=B > 0=B 1=C", "A")]
    [InlineData("0=A > 0=B 1=A > 0=A", null)]
    [InlineData("0=A > 0=B A", null)]
    [InlineData("0=A 1=B > 0=B 1=A > 0=C 1=A", "B")]
    [InlineData("0=A > 0=B! > 0=A > 0=B", null)]
    [InlineData("0=A > 0=B! > 0=C", "B")]
    [InlineData("0=A 1=B > 0=C! 1=D", "B")]
    public void LastBuild_AfterTheOthers_IsRefusedOnlyIfItWouldLoseAName(string builds, string? lost)
    {
        var record = new MemberRecord();
        string? found = null;
        foreach (var build in builds.Split(" > "))
        {
            Assert.Null(found);
            var parts = build.Split(' ').Select(member => member.Split('=')).ToList();
            var members = parts.Where(each => each.Length == 2)
                .Select(each => new NumberedMember(each[0], each[1].TrimEnd('!'), each[1].EndsWith('!'))).ToList();
            record = MemberRecord.Parse(record.Format());

            found = record.FindRename(members, [.. parts.Select(each => each[^1].TrimEnd('!'))])?.Earlier;

            record.Add(members);
            Assert.False(record.Add(members));
        }

        Assert.Equal(lost, found);
    }
}
