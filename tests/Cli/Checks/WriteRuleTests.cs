using System.Text;
using Orleans.Doozer;
using Orleans.Doozer.Operations.Writes;

namespace Doozer.Cli.Tests;

/// <summary>The rules that the CLI and the web UI apply before they write.</summary>
public sealed class WriteRuleTests
{
    [Theory]
    [InlineData("/config/shop/A/B", "/config/shop/A/b", "/config/shop/A/b")]
    [InlineData("/config/shop/a/b", "/config/shop/A/B", "/config/shop/A/B")]
    [InlineData("/config/shop/A:B", "/config/shop/A/B", "/config/shop/A/B")]
    [InlineData("/config/shop/%C3%89", "/config/shop/%C3%A9", "/config/shop/%C3%A9")]
    [InlineData("/config/shop/A", "/config/shop/a /config/shop/A", "/config/shop/a")]
    [InlineData("/config/shop/a", "/config/shop/a /config/shop/A", null)]
    [InlineData("/config/Color", "/config/color", "/config/color")]
    [InlineData("/config/shop/A", "/config/Shop/A /config/mail/a", null)]
    [InlineData("/data/shop/A", "/data/shop/a", null)]
    [InlineData("/config", "/config", null)]
    [InlineData("/config/", "/config/a", null)]
    public void Setting_StoredUnderOtherSpellings_NamesTheFileInEffect(string path, string stored, string? expected)
    {
        var spellings = new SettingSpellings();
        Array.ForEach(stored.Split(' '), spellings.Add);

        Assert.Equal(expected, spellings.FindOther(path));
        Assert.True(expected is null || Glob.Parse(SettingSpellings.FindGlob(path)!).IsMatch(expected));
    }

    [Theory]
    [InlineData("doozer:jwe:a", "text", true)]
    [InlineData("doozer:jwe:a", "", true)]
    [InlineData("\uFEFFdoozer:jwe:a", "text", true)]
    [InlineData("doozer:jwe:a", "doozer:jwe:b", false)]
    [InlineData("text", "doozer:jwe:b", false)]
    [InlineData("", "text", false)]
    public void Write_OverStoredValue_IsRefusedOnlyIfItRemovesTheEncryption(string stored, string value, bool isRefused) =>
        Assert.Equal(isRefused, PlaintextRule.IsViolated(Encoding.UTF8.GetBytes(stored), Encoding.UTF8.GetBytes(value)));
}
